"use strict";
// Displays the states recorded in levels.js. Package internal/game documents their format.

const STORAGE_KEY = "break-this-lock";
const COLUMNS = ["", "A", "B", "C", "Redis"]; // the first column is the time
const WAIT_MOVE = "t";
// What a screen reader says for a cell that is only a symbol. The key is the cell's text after
// withoutBar, so "" stands for a cell that has nothing but the bar.
const SYMBOL_LABELS = { "": "in the critical section", "‖": "paused", "†": "crashed" };
// How much help is shown: none, the level's hint, or also the next move.
const Hint = { NONE: 0, TEXT: 1, MOVE: 2 };

// The least height of the timeline's frame in pixels, during play and when a level opens.
const MIN_FRAME_HEIGHT = 96;
const NEW_LEVEL_FRAME_HEIGHT = 240;
// The animation of checkAll.
const REVEAL_STEPS = 40;
const REVEAL_STEP_MS = 40;

// Game state

let levelNumber; // counted from 1
let level;
let allSchedules; // the level's complete schedules
let schedule = ""; // the moves so far, such as "AAtBA"
let hint = Hint.NONE;
let showProof = false; // show the verdict even though moves are left

// Saved in localStorage. Both fields are indexed by level number.
const progress = {
  ends: {}, // the complete schedules that the player has played
  all: {}, // whether the player has checked all schedules
};

function loadProgress() {
  try {
    Object.assign(progress, JSON.parse(localStorage.getItem(STORAGE_KEY)));
  } catch {
    // Storage is disabled or corrupt: start afresh.
  }
}

function saveProgress() {
  try {
    localStorage.setItem(STORAGE_KEY, JSON.stringify(progress));
  } catch {
    // Storage is disabled or full: progress lasts until the page closes.
  }
}

// Queries on the current level and schedule

const currentState = () => level.states[schedule];
const stateAfter = move => level.states[schedule + move]; // undefined if the move is illegal
const isBroken = moves => level.states[moves].violation > 0;
const isBreakable = () => allSchedules.some(isBroken);
const isInFlight = client => stateAfter(client)?.delayed;
const lastMover = () => schedule.match(/[ab]$/i)?.[0].toUpperCase(); // undefined after a wait
const otherClient = client => (client === "A" ? "B" : "A");
const cellsOf = client =>
  currentState().rows.map(row => level.rows[row][COLUMNS.indexOf(client)]);

// Returns the schedules that start with prefix and break the lock, shortest first.
function breakingSchedules(prefix) {
  return allSchedules
    .filter(moves => moves.startsWith(prefix) && isBroken(moves))
    .sort((a, b) => a.length - b.length);
}

function isSolved(number) {
  const finished = progress.ends[number] || [];
  return (
    progress.all[number] || finished.some(moves => levels[number - 1].states[moves]?.violation)
  );
}

const isDeadEnd = () => isBreakable() && breakingSchedules(schedule).length === 0;

// Navigation

// Restores the state from the history entry, or from a fragment such as "#2" or "#2/AAtBA".
function loadLocation() {
  const previous = levelNumber;
  const [requested, shared] = location.hash.slice(1).split("/");
  levelNumber = levels[requested - 1] ? Number(requested) : 1;
  level = levels[levelNumber - 1];
  allSchedules = Object.keys(level.states).filter(moves => level.states[moves].final);
  const candidates = [history.state?.schedule, shared, ""];
  schedule = candidates.find(moves => Object.hasOwn(level.states, moves));
  hint = previous === levelNumber ? Math.min(hint, Hint.TEXT) : Hint.NONE;
  showProof = false;
  hintAtDeadEnd();
  draw();
  if (previous && previous !== levelNumber) {
    $("goal").focus();
    revealLastRow(NEW_LEVEL_FRAME_HEIGHT);
  }
}

// Moves to a schedule and adds a history entry, so that the browser's Back button undoes it.
function goTo(target) {
  const previousRows = currentState().rows;
  history.pushState({ schedule: target }, "", "#" + levelNumber);
  schedule = target;
  hint = Math.min(hint, Hint.TEXT);
  showProof = false;
  if (currentState().final) {
    const played = new Set(progress.ends[levelNumber]);
    played.add(schedule);
    progress.ends[levelNumber] = [...played];
    saveProgress();
  }
  hintAtDeadEnd();
  draw(previousRows);
  if (currentState().final) $("verdict").focus({ preventScroll: true });
  revealLastRow();
}

// Turns hints on when a client has finished and the level can no longer be won.
function hintAtDeadEnd() {
  const clientFinished = /[AB]$/.test(schedule) && !stateAfter(lastMover());
  if (clientFinished && isDeadEnd()) hint = Hint.TEXT;
}

// Returns to the latest state from which the lock can still be broken.
function rewind() {
  let prefix = schedule;
  while (breakingSchedules(prefix).length === 0) prefix = prefix.slice(0, -1);
  goTo(prefix);
  $("moves").querySelector("[aria-disabled=false]").focus({ preventScroll: true });
}

// During play the timeline scrolls inside its frame, so that the buttons stay in place. The page
// scrolls only if the frame would get less than minHeight, and never past the controls.
function revealLastRow(minHeight = Math.min(MIN_FRAME_HEIGHT, $("timeline-frame").scrollHeight)) {
  const margin = 8;
  const frame = $("timeline-frame");
  const final = currentState().final;
  const available = innerHeight - margin - frame.getBoundingClientRect().top;
  const needed = final ? frame.scrollHeight : minHeight;
  if (!final) frame.style.maxHeight = Math.max(available, needed) + "px";
  frame.scrollTop = frame.scrollHeight;
  const maxScroll = $(final ? "verdict" : "moves").getBoundingClientRect().top - margin;
  scrollBy(0, Math.max(0, Math.min(maxScroll, needed - available)));
}

// Links to a repository path: on GitHub when served by GitHub Pages, otherwise on disk.
function repositoryURL(path) {
  const owner = location.hostname.match(/^(.+)\.github\.io$/)?.[1];
  if (!owner) return "../../" + path;
  const repository = location.pathname.split("/")[1];
  return `https://github.com/${owner}/${repository}/tree/HEAD/${path}`;
}

// DOM helpers

const $ = id => document.getElementById(id);

function element(tag, className, ...children) {
  const node = document.createElement(tag);
  if (className) node.className = className;
  node.append(...children);
  return node;
}

const paragraph = content => element("p", "", content);
const mainLink = (text, href) => Object.assign(element("a", "button main", text), { href });
const mainButton = (text, onclick) => Object.assign(element("button", "main", text), { onclick });

// Unlike the disabled attribute, aria-disabled keeps the keyboard focus.
const setEnabled = (button, enabled) => button.setAttribute("aria-disabled", !enabled);

// Rendering

function draw(previousRows = currentState().rows) {
  drawLevels();
  drawMoves();
  drawVerdict();
  drawTimeline(previousRows);
  drawCode();
  drawSchedules();
}

function drawLevels() {
  const items = levels.map(({ title }, i) => {
    const number = i + 1;
    const status = isSolved(number) ? "done" : "";
    const link = element("a", status, element("b", "", number), element("span", "", title));
    link.append(element("i", "sr-only", status));
    link.href = "#" + number;
    if (number === levelNumber) link.setAttribute("aria-current", "page");
    return element("li", "", link);
  });
  $("levels").replaceChildren(...items);
  $("level").textContent =
    `Level ${levelNumber}: ${level.title} (lock ${level.folder.slice(0, 2)})`;
  $("goal").textContent = level.goal;
  $("intro").textContent = level.intro;
}

// Returns a move's label, or undefined if the level never offers the move.
function moveLabel(move) {
  if (stateAfter(move)) return stateAfter(move).action;
  if (move === "A" || move === "B") {
    return cellsOf(move).some(text => text.includes("busy")) ? "found it busy" : "is done";
  }
  const example = Object.keys(level.states).find(moves => moves.endsWith(move));
  return level.states[example]?.action;
}

function drawMoves() {
  const [solution] = breakingSchedules(schedule);
  $("moves").hidden = currentState().final;
  for (const button of $("moves").children) {
    const move = button.dataset.move;
    const label = moveLabel(move);
    button.hidden = !label;
    button.textContent = label;
    if (move !== WAIT_MOVE) button.prepend(element("b", "", move.toUpperCase()), " ");
    if (stateAfter(move)?.command) button.append(element("code", "", stateAfter(move).command));
    button.classList.toggle("hinted", hint === Hint.MOVE && solution?.[schedule.length] === move);
    setEnabled(button, stateAfter(move));
  }
  drawTools(solution);
}

// Draws the undo, restart, hint and rewind buttons. solution is the shortest schedule that breaks
// the lock from here, if there is one.
function drawTools(solution) {
  const playing = !currentState().final && !showProof;
  const hinting = playing && hint !== Hint.NONE;
  setEnabled($("undo"), schedule);
  setEnabled($("again"), schedule);
  setEnabled($("hint"), hint === Hint.NONE || (solution && hint === Hint.TEXT));
  $("hint").textContent = hinting && solution ? "Show me" : "Hint";
  $("hint").hidden = !playing;
  $("all").textContent = `Check all ${allSchedules.length} schedules`;
  $("all").hidden = !playing || isSolved(levelNumber) || isBreakable();
  $("back").hidden = !hinting || !isDeadEnd();
  $("tip").textContent = hinting ? hintText(solution) : "";
}

function hintText(solution) {
  if (solution) {
    const left = solution.length - schedule.length;
    return `You can break it in ${left} ${left === 1 ? "move" : "moves"}. ${level.hint}`;
  }
  if (!isBreakable()) {
    return progress.all[levelNumber]
      ? "No schedule breaks it."
      : "It may be impossible. Check all schedules.";
  }
  const client = lastMover();
  const otherToken = `GET → ${otherClient(client)}'s token`;
  const sawOtherToken = client && cellsOf(client).some(cell => cell.includes(otherToken));
  const reason = sawOtherToken ? `${client}'s GET returned ${otherClient(client)}'s token. ` : "";
  return reason + "You cannot break it from here.";
}

function nextLevelLink() {
  const next = levels[levelNumber]; // levelNumber counts from 1
  if (!next) return mainLink("Read the course", repositoryURL("README.md"));
  return mainLink(`Level ${levelNumber + 1}: ${next.title}`, "#" + (levelNumber + 1));
}

// Returns the title, the paragraphs and the main button of the verdict box.
function verdict() {
  const total = allSchedules.length;
  if (isBroken(schedule)) {
    const played = progress.ends[levelNumber]?.includes(schedule); // false for a shared link
    return {
      title: played ? "You broke it" : "This schedule breaks it",
      texts: [
        level.broken.replaceAll("{1}", lastMover()).replaceAll("{2}", otherClient(lastMover())),
        `${breakingSchedules("").length} of the ${total} schedules end like this. ${level.next}`,
      ],
      action: played ? nextLevelLink() : mainLink("Try it yourself", "#" + levelNumber),
    };
  }
  if (isBreakable()) {
    return {
      title: "No violation",
      texts: ["This schedule is safe, but another one breaks the lock."],
      action: mainButton("Rewind to the last chance", rewind),
    };
  }
  if (progress.all[levelNumber]) {
    return {
      title: "Safe in every schedule",
      texts: [level.proof, `All ${total} schedules are safe. ${level.bounds}`, level.next],
      action: nextLevelLink(),
    };
  }
  return {
    title: "No violation",
    texts: [`Was that luck? There are ${total} possible schedules.`],
    action: mainButton(`Check all ${total} schedules`, checkAll),
  };
}

function sharePanel() {
  const page = location.href.split("#")[0];
  const id = `${levelNumber}/${schedule}`;
  return element(
    "details",
    "",
    element("summary", "", "Share"),
    paragraph("This level:"),
    element("code", "", `${page}#${levelNumber}`),
    paragraph("This schedule:"),
    element("code", "", `${page}#${id}`),
    paragraph("Run it against the real lock:"),
    element("code", "", `go test -v ./internal/game/levelgen -run TestWay -way=${id}`),
  );
}

function drawVerdict() {
  const box = $("verdict");
  box.hidden = !currentState().final && !showProof;
  if (box.hidden) return;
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

function timelineCell(text, column) {
  const label = withoutBar(text);
  const cell = element("td", COLUMNS[column]);
  cell.classList.toggle("holding", text.startsWith("┃"));
  cell.classList.toggle("rejected", text.includes("rejected"));
  if (text && label in SYMBOL_LABELS) {
    cell.append(element("span", "sr-only", SYMBOL_LABELS[label]), element("span", "", label));
    cell.lastChild.ariaHidden = "true";
  } else {
    cell.append(label);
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
  const inFlight = ["A", "B"].map(client =>
    isInFlight(client) ? stateAfter(client).command + " in flight" : "",
  );
  if (inFlight.some(Boolean)) rows.push(timelineRow(["", ...inFlight, "", ""], "in-flight"));
  $("rows").replaceChildren(...rows);
  $("timeline-frame").style.maxHeight = "";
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
  line.classList.toggle("pending", clients.some(isInFlight));
  line.classList.toggle(
    "rejected",
    clients.flatMap(cellsOf).some(cell => cell.includes("rejected")),
  );
  line.hidden = /^\s*\/\//.test(text) && !isSolved(levelNumber); // comments give the bug away
  return line;
}

function drawCode() {
  $("source").textContent = level.folder;
  $("source").href = repositoryURL(level.folder);
  const code = $("code");
  code.replaceChildren(...level.code.map(codeLine));
  const byPriority = [".violation", ".rejected", ".pending", ".last", ".A, .B", "div"];
  const target = byPriority.map(selector => code.querySelector(selector)).find(Boolean);
  code.scrollTop = target.offsetTop - code.offsetTop - code.clientHeight / 5;
}

function scheduleMarker(moves, revealed) {
  if (!revealed) return element("i", moves.startsWith(schedule) ? "" : "unreachable");
  const marker = isBroken(moves) ? element("i", "broken", "✗") : element("i", "safe");
  marker.classList.toggle("selected", moves === schedule);
  marker.onclick = () => goTo(moves);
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
  const played = new Set(progress.ends[levelNumber]);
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
  $("legend").textContent = allRevealed
    ? "Click a schedule to replay it, or use the arrow keys."
    : "Each circle is a schedule: one possible order of events.";
}

// Event handlers

// Reveals all schedules in an animation, counting them on the button, and then shows the proof.
function checkAll({ currentTarget: button }) {
  const startedIn = levelNumber;
  const total = allSchedules.length;
  let revealed = matchMedia("(prefers-reduced-motion: reduce)").matches ? total : 0;
  const step = () => {
    if (startedIn !== levelNumber || progress.all[levelNumber]) return; // left, or clicked twice
    if (revealed < total) {
      revealed = Math.min(total, revealed + Math.ceil(total / REVEAL_STEPS));
      drawSchedules(revealed);
      button.textContent = `${revealed} of ${total} are safe`;
      setTimeout(step, REVEAL_STEP_MS);
      return;
    }
    progress.all[levelNumber] = true;
    saveProgress();
    showProof = true;
    draw();
    $("verdict").focus();
  };
  step();
}

for (const button of $("moves").children) {
  button.onclick = () => {
    if (stateAfter(button.dataset.move)) goTo(schedule + button.dataset.move);
  };
}
$("undo").onclick = () => {
  if (schedule) goTo(schedule.slice(0, -1));
};
$("again").onclick = () => {
  if (schedule) goTo("");
};
$("hint").onclick = () => {
  hint = Math.min(hint + 1, Hint.MOVE);
  drawMoves();
};
$("all").onclick = checkAll;
$("back").onclick = rewind;
$("runs").onkeydown = event => {
  const direction = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
  if (!direction || !isSolved(levelNumber)) return;
  const target = allSchedules[allSchedules.indexOf(schedule) + direction];
  if (!target) return;
  event.preventDefault(); // do not scroll
  goTo(target);
  $("runs").focus({ preventScroll: true });
};
addEventListener("popstate", loadLocation);
// A link to the current fragment does not navigate, but it should restart the level.
addEventListener("click", event => {
  const href = event.target.closest("a")?.getAttribute("href");
  if (href === location.hash) goTo(href.split("/")[1] || "");
});

$("course").href = repositoryURL("README.md");
$("game").hidden = false;
loadProgress();
loadLocation();
