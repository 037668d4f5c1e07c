// Reaches every state of the open level by its buttons, and undoes each move. It returns the
// schedules that it reached, and throws at the first state that the page does not show correctly.
number => {
  const { states, rows } = levels[number - 1];
  const breaking = Object.keys(states).filter(moves => states[moves].violation);
  const find = selector => document.querySelector(selector);
  const findAll = selector => [...document.querySelectorAll(selector)];
  const reached = [];
  let at = ""; // the schedule that the page should show

  // Layout would take most of the time, and other tests cover it.
  document.body.style.display = "none";
  const isShown = node => !node.closest("[hidden]");

  let scriptError = "";
  addEventListener("error", event => (scriptError = event.message));

  function expect(what, got, want) {
    if (JSON.stringify(got) === JSON.stringify(want)) return;
    throw Error(`#${number}/${at}: ${what}: ${JSON.stringify(got)}, want ${JSON.stringify(want)}`);
  }

  function press(selector) {
    const button = find(selector);
    expect(`${selector} is usable`, isShown(button) && button.ariaDisabled, "false");
    button.click();
    expect("script error", scriptError, "");
  }

  function checkTimeline() {
    const shown = findAll("#rows tr:not(.pending)");
    const texts = shown.map(row =>
      [...row.cells].map(cell => {
        const bar = cell.matches(".holding") ? "┃ " : "";
        return (bar + (cell.lastChild?.textContent ?? "")).trim();
      }),
    );
    const recorded = states[at].rows.map(row => rows[row]);
    expect("timeline", texts, at ? recorded : [["0s", "", "", "", "free"]]);
    const redRow = shown.findIndex(row => row.matches(".violation")) + 1;
    expect("red row", redRow, states[at].violation ?? 0);
  }

  function checkMoves() {
    for (const button of findAll("#moves button").filter(isShown)) {
      const move = button.dataset.move;
      const illegal = !states[at + move];
      expect(`${move} is disabled`, button.ariaDisabled, String(illegal));
      expect(`${move} gives a reason`, Boolean(button.querySelector("small")?.textContent), illegal);
    }
  }

  function checkCode() {
    for (const client of ["A", "B"]) {
      const marked = findAll("#code div").findIndex(line => line.classList.contains(client));
      const span = levels[number - 1].spans[states[at].spans?.[client]];
      expect(`${client}'s line of code`, marked, span ? span[0] : -1);
    }
  }

  function checkHint() {
    const wins = breaking.filter(moves => moves.startsWith(at));
    const unasked = find("#tip").textContent;
    const isDeadEnd = !states[at].final && breaking.length > 0 && wins.length === 0;
    if (!isDeadEnd) expect("hint before a request", unasked, "");
    if (states[at].final) return;
    if (!unasked) press("#hint");
    const tip = find("#tip").textContent;
    if (breaking.length === 0) {
      return expect("hint", tip, "It may be impossible. Check all schedules.");
    }
    if (isDeadEnd) {
      return expect(`dead end in "${tip}"`, tip.endsWith("You cannot break it from here."), true);
    }
    const shortest = Math.min(...wins.map(moves => moves.length));
    expect("moves in the hint", Number(tip.match(/in (\d+) move/)?.[1]), shortest - at.length);
    press("#hint"); // "Show me"
    const next = at + find(".hinted").dataset.move;
    const helps = wins.some(moves => moves.length === shortest && moves.startsWith(next));
    expect(`${next} leads to a shortest win`, helps, true);
  }

  function check() {
    expect("address", location.hash, at ? `#${number}/${at}` : `#${number}`);
    checkMoves();
    checkTimeline();
    checkCode();
    checkHint();
  }

  function step(selector, target) {
    at = target;
    press(selector);
    check();
  }

  function visit(moves) {
    reached.push(moves);
    for (const move of "ABabt") {
      if (!states[moves + move]) continue;
      step(`[data-move="${move}"]`, moves + move);
      visit(moves + move);
      step("#undo", moves);
    }
  }

  check();
  visit("");
  return reached;
}
