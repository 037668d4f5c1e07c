"use strict";
// The page's address is the only record of the level and the schedule. It also tells where the
// course is.

// Returns the fragment for a level and a schedule, such as "#2" or "#2/AAtBA".
const fragmentFor = (number, moves) => (moves ? `#${number}/${moves}` : `#${number}`);

function decode(text) {
  try {
    return decodeURIComponent(text);
  } catch {
    return text; // it has a stray "%"
  }
}

// Returns as much of a fragment as can be played, and a problem that explains the rest.
function parseFragment(fragment) {
  const text = decode(fragment.slice(1)) || "1";
  const [, requested, moves] = text.match(/^([^/]*)\/?(.*)$/s);
  const number = Number(requested);
  if (!levels[number - 1]) {
    const choices = `The levels are 1 to ${levels.length}, and this is level 1.`;
    const problem = `There is no level “${requested || text}”. ${choices}`;
    return { number: 1, moves: "", problem };
  }
  let legal = "";
  for (const move of moves) {
    if (!levels[number - 1].states[legal + move]) {
      const rest = moves.slice(legal.length);
      const reason = legal ? `cannot follow “${legal}”` : "cannot be the first move";
      const problem = `Ignored “${rest}” in the address: “${move}” ${reason}.`;
      return { number, moves: legal, problem };
    }
    legal += move;
  }
  return { number, moves, problem: "" };
}

// Returns the URL of a path in the course's repository. It is undefined unless the page is on
// GitHub Pages: another host may lack the course, and a browser does not render a Markdown file.
function courseURL(path) {
  const folder = location.pathname.replace(/[^/]*$/, "");
  const owner = location.hostname.match(/^([^.]+)\.github\.io$/)?.[1];
  const site = folder.match(/^(?:\/([^/]+))?(?:\/docs\/play)?\/$/);
  if (!owner || !site) return undefined;
  const repository = site[1] ?? location.hostname; // the repository OWNER.github.io has the root
  return `https://github.com/${owner}/${repository}/tree/HEAD/${path}`;
}
