"use strict";
// Displays the states recorded in levels.js. Package internal/tools/game documents their format.

const COLUMNS = ["", "A", "B", "C", "Redis"]; // the first column is the time
const WAIT_MOVE = "t";
// What a screen reader says for a cell that is only a symbol. The key is the cell's text after
// withoutBar, so "" stands for a cell that has nothing but the bar.
const SYMBOL_LABELS = { "": "in the critical section", "‖": "paused", "†": "crashed" };
// How much help is shown: none, the level's hint, or also the next move.
const Hint = { NONE: 0, TEXT: 1, MOVE: 2 };

// Heights of the timeline's frame, in pixels. A level opens with more room than a move needs, so
// that the page does not scroll under the player's finger.
const OPENING_FRAME_HEIGHT = 240;
const PLAYING_FRAME_HEIGHT = 160;
const MIN_FRAME_HEIGHT = 96; // even if the screen has no room for it
const SCREEN_MARGIN = 8;
// The animation of checkAll.
const REVEAL_STEPS = 40;
const REVEAL_STEP_MS = 40;

// Game state. Only readAddress sets the level and the schedule.

let levelNumber; // counted from 1
let level;
let allSchedules; // the level's complete schedules
let schedule; // the moves so far, such as "AAtBA"
let addressProblem; // what is wrong with the address, or ""
let hint; // the help that the player has requested for this schedule
let firstClicked; // the control on which the latest series of clicks began

// Queries on the current level and schedule

const currentState = () => level.states[schedule];
const stateAfter = move => level.states[schedule + move]; // undefined if the move is illegal
const isBroken = moves => level.states[moves].violation > 0;
const isBreakable = () => allSchedules.some(isBroken);
const isPending = client => stateAfter(client)?.delayed;
const lastMover = () => schedule.match(/[ab]$/i)?.[0].toUpperCase(); // undefined after a wait
const otherClient = client => (client === "A" ? "B" : "A");
const cellsOf = client =>
  currentState().rows.map(row => level.rows[row][COLUMNS.indexOf(client)]);
const wasRejected = client => cellsOf(client).some(cell => cell.includes("rejected"));

// Returns the schedules that start with prefix and break the lock, shortest first.
function breakingSchedules(prefix) {
  return allSchedules
    .filter(moves => moves.startsWith(prefix) && isBroken(moves))
    .sort((a, b) => a.length - b.length);
}

const isDeadEnd = () => isBreakable() && breakingSchedules(schedule).length === 0;

// Navigation

function readAddress() {
  const { number, moves, problem } = parseFragment(location.hash);
  levelNumber = number;
  level = levels[number - 1];
  allSchedules = Object.keys(level.states).filter(moves => level.states[moves].final);
  schedule = moves;
  addressProblem = problem;
  hint = Hint.NONE;
}

// Handles the first load, a reload, a link, an edited address, and Back and Forward.
function followAddress() {
  readAddress();
  draw();
  resetView();
}

// Moves to a schedule of this level. The browser's Back button returns to the previous one.
function goTo(target) {
  const previousRows = currentState().rows;
  history.pushState(null, "", fragmentFor(levelNumber, target));
  readAddress();
  draw(previousRows);
}

// Makes a move. Only a schedule that the player completes in this way counts as played.
function play(move) {
  const final = stateAfter(move).final;
  if (final) savePlayed(levelNumber, schedule + move);
  goTo(schedule + move);
  if (final) $("verdict").focus({ preventScroll: true });
}

// Shows a complete schedule.
function replay(moves) {
  goTo(moves);
  $("runs").focus({ preventScroll: true });
}

// Returns to the latest state from which the lock can still be broken.
function rewind() {
  let prefix = schedule;
  while (breakingSchedules(prefix).length === 0) prefix = prefix.slice(0, -1);
  goTo(prefix);
  $("moves").focus({ preventScroll: true }); // not a button, which a second Enter would press
}

// Scrolling

// Returns the element that must not scroll off the top of the screen.
function topmost() {
  if (hint !== Hint.NONE) return $("moves");
  if (addressProblem) return $("notice");
  if (currentState().final) return $("verdict");
  if (schedule) return $("moves");
  return location.hash ? $("level") : document.body; // a first visit starts at the introduction
}

// Scrolls the page just enough to show the controls and a frame of the given height, but never past
// the element limit.
function makeRoom(height, limit) {
  const bottom = Math.max(rect($("timeline-frame")).top + height, rect($("controls")).bottom);
  const missing = Math.max(0, bottom + SCREEN_MARGIN - innerHeight);
  scrollBy(0, Math.min(missing, rect(limit).top - SCREEN_MARGIN));
}

// Shows the controls, the timeline's violation or else its last row, and the marked code. The
// timeline scrolls inside its frame, so that the buttons stay in place.
function updateView() {
  const frame = $("timeline-frame");
  frame.style.maxHeight = "";
  const height = frame.offsetHeight;
  makeRoom(currentState().final ? height : Math.min(height, PLAYING_FRAME_HEIGHT), topmost());
  const available = innerHeight - SCREEN_MARGIN - Math.max(rect(frame).top, SCREEN_MARGIN);
  frame.style.maxHeight = Math.max(available, MIN_FRAME_HEIGHT) + "px";
  const violation = frame.querySelector(".violation");
  const headerHeight = frame.querySelector("thead").offsetHeight;
  frame.scrollTop = violation ? violation.offsetTop - headerHeight : frame.scrollHeight;

  const code = $("code");
  const byPriority = [".violation", ".rejected", ".pending", ".last", ".A, .B", "div"];
  const line = byPriority.map(selector => code.querySelector(selector)).find(Boolean);
  code.scrollTop = line.offsetTop - code.offsetTop - code.clientHeight / 5;
}

// Forgets where the page was scrolled to, as if the player had opened the level and made the moves.
function resetView() {
  scrollTo(0, 0);
  makeRoom(OPENING_FRAME_HEIGHT, $("level"));
  updateView();
}

// DOM helpers

const $ = id => document.getElementById(id);
const rect = node => node.getBoundingClientRect();

function element(tag, className, ...children) {
  const node = document.createElement(tag);
  if (className) node.className = className;
  node.append(...children);
  return node;
}

const paragraph = content => element("p", "", content);
const mainLink = (text, href) => Object.assign(element("a", "button main", text), { href });
const mainButton = (text, onclick) => Object.assign(element("button", "main", text), { onclick });

// Links to a path in the course. Without a URL, the link is plain text.
function linkToCourse(link, path) {
  const url = courseURL(path);
  if (url) link.href = url;
}

// Unlike the disabled attribute, aria-disabled keeps the keyboard focus.
const setEnabled = (button, enabled) => button.setAttribute("aria-disabled", !enabled);

// Rendering

function draw(previousRows = currentState().rows) {
  $("notice").textContent = addressProblem;
  drawLevels();
  drawMoves();
  drawVerdict();
  drawTimeline(previousRows);
  drawCode();
  drawSchedules();
  updateView();
}

function drawLevels() {
  const items = levels.map(({ title }, i) => {
    const number = i + 1;
    const status = isSolved(number) ? "done" : "";
    const link = element("a", status, element("b", "", number), element("span", "", title));
    link.append(element("i", "sr-only", status));
    link.href = fragmentFor(number);
    if (number === levelNumber) link.setAttribute("aria-current", "page");
    return element("li", "", link);
  });
  $("levels").replaceChildren(...items);
  $("level").textContent =
    `Level ${levelNumber}: ${level.title} (lock ${level.folder.slice(0, 2)})`;
  $("goal").textContent = level.goal;
  $("intro").textContent = level.intro;
}

function drawMoves() {
  const [solution] = breakingSchedules(schedule);
  $("moves").hidden = currentState().final;
  for (const button of $("moves").children) {
    const move = button.dataset.move;
    const refusal = level.refusals[currentState().refused?.[move]];
    const { action, command, reason } = stateAfter(move) ?? refusal ?? {};
    button.hidden = !action; // the level does not have this move
    button.textContent = action;
    if (move !== WAIT_MOVE) button.prepend(element("b", "", move.toUpperCase()), " ");
    if (command) button.append(" ", element("code", "", command));
    if (reason) button.append(" ", element("small", "", reason));
    button.classList.toggle("hinted", hint === Hint.MOVE && solution?.[schedule.length] === move);
    setEnabled(button, stateAfter(move));
  }
  drawTools(solution);
}

// Draws the undo, restart, hint and rewind buttons. solution is the shortest schedule that breaks
// the lock from here, if there is one.
function drawTools(solution) {
  const playing = !currentState().final && !isProven(levelNumber);
  // A dead end is announced once a client cannot move. That gives no solution away.
  const stuck = isDeadEnd() && !(stateAfter("A") && stateAfter("B"));
  const hinting = playing && (hint !== Hint.NONE || stuck);
  setEnabled($("undo"), schedule);
  setEnabled($("again"), schedule);
  setEnabled($("hint"), !hinting || (solution && hint === Hint.TEXT));
  $("hint").textContent = hinting && solution ? "Show me" : "Hint";
  $("hint").hidden = !playing;
  $("all").textContent = `Check all ${allSchedules.length} schedules`;
  $("all").hidden = !playing || isBreakable();
  const offerRewind = hinting && isDeadEnd();
  $("back").hidden = !offerRewind;
  $("game").classList.toggle("dead-end", offerRewind);
  $("tip").textContent = hinting ? hintText(solution) : "";
}

function hintText(solution) {
  if (solution) {
    const left = solution.length - schedule.length;
    return `You can break it in ${left} ${left === 1 ? "move" : "moves"}. ${level.hint}`;
  }
  if (!isBreakable()) return "It may be impossible. Check all schedules.";
  const client = lastMover();
  const otherToken = `GET → ${otherClient(client)}'s token`;
  const sawOtherToken = client && cellsOf(client).some(cell => cell.includes(otherToken));
  const reason = sawOtherToken ? `${client}'s GET returned ${otherClient(client)}'s token. ` : "";
  return reason + "You cannot break it from here.";
}

// After the last level, it links to the course, or says where to find it.
function nextLevelLink() {
  const number = levelNumber + 1;
  const next = levels[number - 1];
  if (next) return mainLink(`Level ${number}: ${next.title}`, fragmentFor(number));
  const course = courseURL("README.md");
  if (course) return mainLink("Read the course", course);
  return "To read them, open README.md at the top of this game's repository, in a Markdown viewer.";
}

// Returns the title, the paragraphs and the main button of the verdict box.
function verdict() {
  const total = allSchedules.length;
  if (isBroken(schedule)) {
    const played = playedSchedules(levelNumber).includes(schedule);
    return {
      title: played ? "You broke it" : "This schedule breaks it",
      texts: [
        level.broken.replaceAll("{1}", lastMover()).replaceAll("{2}", otherClient(lastMover())),
        `${breakingSchedules("").length} of the ${total} schedules break the lock. ${level.next}`,
      ],
      action: isSolved(levelNumber)
        ? nextLevelLink()
        : mainLink("Try it yourself", fragmentFor(levelNumber)),
    };
  }
  if (isBreakable()) {
    return {
      title: "This schedule is safe",
      texts: [`${level.safe} Another schedule breaks the lock.`],
      action: mainButton("Rewind to the last chance", rewind),
    };
  }
  if (isProven(levelNumber)) {
    return {
      title: "Safe in every schedule",
      texts: [level.proof, `All ${total} schedules are safe. ${level.bounds}`, level.next],
      action: nextLevelLink(),
    };
  }
  return {
    title: "This schedule is safe",
    texts: [`${level.safe} Was that luck? There are ${total} possible schedules.`],
    action: mainButton(`Check all ${total} schedules`, checkAll),
  };
}

function sharePanel() {
  const page = location.href.split("#")[0];
  const entry = (label, text) => [paragraph(label), element("code", "", text)];
  const panel = element("details", "", element("summary", "", "Share"));
  panel.append(...entry("This level:", page + fragmentFor(levelNumber)));
  if (schedule) {
    panel.append(
      ...entry("This schedule:", page + fragmentFor(levelNumber, schedule)),
      ...entry(
        "Run it against the real lock, in the course's folder:",
        `go test -v ./internal/tools/game/levelgen -run TestWay -way=${levelNumber}/${schedule}`,
      ),
    );
  }
  return panel;
}

function drawVerdict() {
  const box = $("verdict");
  const final = currentState().final;
  $("game").classList.toggle("final", Boolean(final));
  box.hidden = !final && !isProven(levelNumber);
  if (box.hidden) return;
  // While moves are left, a proof must not come between the buttons and the timeline.
  $(final ? "moves" : "timeline-key").after(box);
  const { title, texts, action } = verdict();
  box.className = isBroken(schedule) ? "bad" : "";
  box.replaceChildren(
    element("h3", "", title),
    ...texts.map(paragraph),
    paragraph(action),
    sharePanel(),
  );
}

// Removes the bar that marks the critical section.
const withoutBar = text => text.replace(/^┃ ?/, "");

// Wraps each number and what it belongs to, as in "1 < 2", "→ 1" or "TTL 30s", in a span.
function withNumbersAttached(label) {
  const parts = label.split(/(\d+ < \d+|\S+ \d\w*\b(?! <))/); // the matches have odd indexes
  const nodes = parts.map((part, i) => (i % 2 ? element("span", "phrase", part) : part));
  return element("span", "", ...nodes);
}

function timelineCell(text, column) {
  const label = withoutBar(text);
  const cell = element("td", COLUMNS[column]);
  cell.classList.toggle("holding", text.startsWith("┃"));
  cell.classList.toggle("rejected", text.includes("rejected"));
  if (text && label in SYMBOL_LABELS) {
    cell.append(element("span", "sr-only", SYMBOL_LABELS[label]), element("span", "", label));
    cell.lastChild.ariaHidden = "true";
  } else {
    cell.append(withNumbersAttached(label));
  }
  return cell;
}

const timelineRow = (cells, className) => element("tr", className, ...cells.map(timelineCell));

// Returns a row as text for screen readers.
function spokenRow(row) {
  return level.rows[row]
    .map(withoutBar)
    .flatMap((text, column) => (text in SYMBOL_LABELS ? [] : `${COLUMNS[column]} ${text}`))
    .join(", ");
}

// Rows that are not in previousRows are animated and announced to screen readers.
function drawTimeline(previousRows) {
  const state = currentState();
  const isNew = (row, i) => row !== previousRows[i];
  const rows = state.rows.map((row, i) => {
    const node = timelineRow(level.rows[row]);
    node.classList.toggle("violation", i + 1 === state.violation);
    node.classList.toggle("new", isNew(row, i));
    return node;
  });
  if (!schedule) rows.push(timelineRow(["0s", "", "", "", "free"]));
  const pending = ["A", "B"].map(client =>
    isPending(client) ? `${stateAfter(client).command} ${level.pending}` : "",
  );
  if (pending.some(Boolean)) rows.push(timelineRow(["", ...pending, "", ""], "pending"));
  $("rows").replaceChildren(...rows);
  $("timeline").classList.toggle("has-c", cellsOf("C").some(Boolean));
  $("announcement").textContent = state.rows.filter(isNew).map(spokenRow).join(". ");
}

// Renders a line of the lock's code, marked with the clients whose latest command came from it.
function codeLine(text, index) {
  const spans = currentState().spans || {};
  const clients = Object.keys(spans).filter(client => {
    const [first, last] = level.spans[spans[client]];
    return first <= index && index <= last;
  });
  const line = element("div", clients.join(" "), element("i", "", clients.join(" ")), text);
  const leadingTabs = text.match(/^\t*/)[0].length;
  line.style.setProperty("--tabs", leadingTabs + 1); // indents wrapped lines
  if (clients.includes(lastMover())) line.classList.add(isBroken(schedule) ? "violation" : "last");
  line.classList.toggle("pending", clients.some(isPending));
  line.classList.toggle("rejected", clients.some(wasRejected));
  line.hidden = /^\s*\/\//.test(text) && !isSolved(levelNumber); // comments give the bug away
  return line;
}

// Says what each client's letter in the code means.
function codeKey() {
  const meaning = client => {
    if (wasRejected(client)) return `${client}'s write was rejected here.`;
    return isPending(client) ? `${client} is waiting here.` : `${client} got this far.`;
  };
  return Object.keys(currentState().spans ?? {}).map(meaning).join(" ");
}

function drawCode() {
  $("source").textContent = level.folder;
  linkToCourse($("source"), level.folder);
  $("code-key").textContent = codeKey();
  $("code").replaceChildren(...level.code.map(codeLine));
}

function scheduleMarker(moves, revealed) {
  if (!revealed) return element("i", moves.startsWith(schedule) ? "" : "unreachable");
  const marker = isBroken(moves) ? element("i", "broken", "✗") : element("i", "safe");
  marker.classList.toggle("selected", moves === schedule);
  marker.onclick = () => replay(moves);
  return marker;
}

function schedulesTitle(allRevealed) {
  const total = allSchedules.length;
  if (allRevealed && isBreakable()) {
    return `${breakingSchedules("").length} of ${total} schedules break it`;
  }
  if (allRevealed) return `All ${total} schedules are safe`;
  if (currentState().final) return `This was one of ${total} schedules`;
  const left = allSchedules.filter(moves => moves.startsWith(schedule)).length;
  return `${left} of ${total} schedules still possible`;
}

// Reveals the outcome of the first revealCount schedules, and of those that the player finished.
function drawSchedules(revealCount = isSolved(levelNumber) ? allSchedules.length : 0) {
  const played = new Set(playedSchedules(levelNumber));
  played.add(schedule);
  const allRevealed = revealCount === allSchedules.length;
  const position = allSchedules.indexOf(schedule) + 1;
  const outcome = isBroken(schedule) ? "breaks the lock" : "is safe";
  const isRevealed = (moves, i) => i < revealCount || played.has(moves);
  const markers = allSchedules.map((moves, i) => scheduleMarker(moves, isRevealed(moves, i)));
  $("runs").replaceChildren(...markers);
  Object.assign($("runs"), {
    role: allRevealed ? "slider" : "img",
    tabIndex: allRevealed ? 0 : -1,
    ariaValueMin: 1,
    ariaValueMax: allSchedules.length,
    ariaValueNow: position,
    ariaValueText: position ? `schedule ${position} ${outcome}` : "none",
  });
  $("runs-title").textContent = schedulesTitle(allRevealed);
  $("replay-help").hidden = !allRevealed;
}

// Event handlers

// The first click of a double click can put another control under the pointer. That control must
// not get the second one.
function ignoreStrayClick(event) {
  const control = event.target.closest("button") ?? event.target;
  if (event.detail <= 1) {
    firstClicked = control;
  } else if (control !== firstClicked) {
    event.preventDefault();
    event.stopPropagation();
  }
}

// Reveals all schedules in an animation, counting them on the button, and then shows the proof.
function checkAll({ currentTarget: button }) {
  const startedIn = levelNumber;
  const total = allSchedules.length;
  let revealed = matchMedia("(prefers-reduced-motion: reduce)").matches ? total : 0;
  const step = () => {
    if (startedIn !== levelNumber || isProven(levelNumber)) return; // left, or clicked twice
    if (revealed < total) {
      revealed = Math.min(total, revealed + Math.ceil(total / REVEAL_STEPS));
      drawSchedules(revealed);
      button.textContent = `${revealed} of ${total} are safe`;
      setTimeout(step, REVEAL_STEP_MS);
      return;
    }
    saveProven(levelNumber);
    draw();
    // Leave the focus with a player who kept playing during the animation.
    if (!document.activeElement.closest("#moves, #undo, #again")) $("verdict").focus();
  };
  step();
}

for (const button of $("moves").children) {
  button.onclick = () => {
    if (stateAfter(button.dataset.move)) play(button.dataset.move);
  };
}
$("undo").onclick = () => {
  if (schedule) goTo(schedule.slice(0, -1));
};
$("again").onclick = () => {
  if (schedule) goTo("");
};
$("hint").onclick = event => {
  if (event.detail > 1) return; // a double click on "Hint" is not meant for "Show me"
  hint = Math.min(hint + 1, Hint.MOVE);
  draw();
};
$("all").onclick = checkAll;
$("back").onclick = rewind;
$("runs").onkeydown = event => {
  const direction = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
  const isShortcut = event.altKey || event.ctrlKey || event.metaKey || event.shiftKey;
  if (!direction || isShortcut || !isSolved(levelNumber)) return;
  event.preventDefault(); // do not scroll
  const position = allSchedules.indexOf(schedule);
  const first = allSchedules.at(direction > 0 ? 0 : -1);
  const target = position < 0 ? first : allSchedules[position + direction];
  if (target) replay(target);
};
addEventListener("click", ignoreStrayClick, { capture: true });
addEventListener("popstate", () => {
  followAddress();
  $("goal").focus({ preventScroll: true });
});
// Not "resize", which a phone also fires when its toolbar hides while the player scrolls.
matchMedia("(orientation: portrait)").addEventListener("change", resetView);
// Another tab has saved progress.
addEventListener("storage", () => {
  loadProgress();
  draw();
});

history.scrollRestoration = "manual"; // or the browser would undo resetView
linkToCourse($("course"), "README.md");
$("game").hidden = false;
loadProgress();
followAddress();
