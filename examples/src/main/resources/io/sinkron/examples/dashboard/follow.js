// Keeps the parts of the screen up to date. The header, the page and the panel each have their own loop, so none waits for another.

const REFRESH_MILLIS = 1_000;
const HIDDEN_MILLIS = 15_000;

const loops = new Set();

/**
 * Calls load again and again, one call at a time. Returns the loop, with refresh() to load at once, and end().
 *
 * @param report gets what each load has thrown, or null and what it has returned
 */
function follow(load, report) {
  let isLoading = false;
  let isWanted = false;
  let timer = 0;
  async function refresh() {
    isWanted = isLoading;
    if (isLoading || !loops.has(loop)) return;
    clearTimeout(timer);
    isLoading = true;
    const outcome = await load().then(result => [null, result], problem => [problem]);
    isLoading = false;
    timer = setTimeout(refresh, isWanted ? 0 : document.hidden ? HIDDEN_MILLIS : REFRESH_MILLIS);
    if (loops.has(loop)) report(...outcome);
  }
  const loop = { refresh, end: () => loops.delete(loop) };
  loops.add(loop);
  refresh();
  return loop;
}

const refreshAll = () => loops.forEach(loop => loop.refresh());

module.exports = { follow, refreshAll };
