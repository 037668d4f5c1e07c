"use strict";
// The player's progress, which all tabs share through localStorage.

const STORAGE_KEY = "break-this-lock";

// Both fields are indexed by level number.
const progress = {
  ends: {}, // the complete schedules that the player has played
  all: {}, // whether the player has checked all schedules, and found them safe
};

const playedSchedules = number => progress.ends[number] ?? [];
const isProven = number => progress.all[number] === true;
const isSolved = number =>
  isProven(number) ||
  playedSchedules(number).some(moves => levels[number - 1].states[moves].violation);

function addPlayed(number, schedules) {
  progress.ends[number] = [...new Set([...playedSchedules(number), ...schedules])];
}

function readStorage() {
  try {
    return JSON.parse(localStorage.getItem(STORAGE_KEY));
  } catch {
    return null; // storage is disabled or corrupt
  }
}

// Adds the saved progress to this tab's. It skips whatever does not fit the levels.
function loadProgress() {
  const saved = readStorage();
  for (const [i, { states, proof }] of levels.entries()) {
    const number = i + 1;
    const ends = saved?.ends?.[number];
    if (Array.isArray(ends)) {
      addPlayed(number, Object.keys(states).filter(moves => ends.includes(moves)));
    }
    if (proof && saved?.all?.[number]) progress.all[number] = true;
  }
}

function saveProgress() {
  loadProgress(); // keeps what another tab has saved
  try {
    localStorage.setItem(STORAGE_KEY, JSON.stringify(progress));
  } catch {
    // Storage is disabled or full: progress lasts until the page closes.
  }
}

function savePlayed(number, moves) {
  addPlayed(number, [moves]);
  saveProgress();
}

function saveProven(number) {
  progress.all[number] = true;
  saveProgress();
}
