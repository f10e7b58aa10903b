// Repeats an action while a view is open and its tab is visible.

/// Calls `act(signal)` immediately, and again `interval_ms` after each call has ended. `act` must show its own errors.
export function poll(interval_ms, act) {
    const abort = new AbortController();
    let timer = null;
    let busy = false;
    const turn = async () => {
        clearTimeout(timer);
        if (busy || abort.signal.aborted) return;
        busy = true;
        try {
            await act(abort.signal);
        } finally {
            busy = false;
            if (!abort.signal.aborted) timer = setTimeout(document.hidden ? idle : turn, interval_ms);
        }
    };
    const idle = () => {}; // resumes when the tab becomes visible
    const seen = () => document.hidden || turn();
    document.addEventListener('visibilitychange', seen);
    turn();
    return {
        now: turn,
        stop() {
            abort.abort();
            clearTimeout(timer);
            document.removeEventListener('visibilitychange', seen);
        },
    };
}

/// Returns a function that calls `act` soon, but at most once per `interval_ms`. Calls during a run of `act` cause one
/// more run. With `rest`, the pause after a run is that many times as long as the run took, so that a read that is
/// expensive for the server is repeated less often.
export function throttled(interval_ms, act, rest = 0) {
    let timer = null;
    let busy = false;
    let again = false;
    let next = 0; // the earliest time of a run
    const run = async () => {
        timer = null;
        busy = true;
        const began = Date.now();
        try {
            await act();
        } finally {
            busy = false;
            next = Math.max(began + interval_ms, Date.now() + rest * (Date.now() - began));
            if (again) {
                again = false;
                call();
            }
        }
    };
    const call = () => {
        if (busy) again = true;
        else if (timer === null) timer = setTimeout(run, Math.max(30, next - Date.now()));
    };
    call.cancel = () => {
        clearTimeout(timer);
        timer = null;
        again = false;
    };
    return call;
}
