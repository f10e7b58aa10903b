// The rows that the charts show, of all members. It joins successive answers of /api/v1/history, so that only new rows
// need to be read. A member that stops answering keeps the rows that are known.

const ROWS_SHOWN_MIN = 60;
const ROWS_OVERLAP = 20;

export class MetricsHistory {
    members = []; // {server, answered, points: [{at, row}]}, ordered by server
    columns = [];
    until = 0; // the right edge, in ms
    seconds = 0; // the width; less than the span if the servers started recently
    #span_ms;
    #complete_at = -Infinity; // browser time when the rows of all responding members were last complete

    constructor(span_ms, interval_ms) {
        this.#span_ms = span_ms;
        this.interval_ms = interval_ms;
    }

    /// The last answer may be long ago, because a hidden tab does not poll.
    rowsWanted(now) {
        const since = Math.ceil(Math.abs(now - this.#complete_at) / this.interval_ms);
        return Math.min(this.#span_ms / this.interval_ms, since + ROWS_OVERLAP);
    }

    /// `answer` is for rowsWanted(now).
    add(answer, now) {
        const known = new Map(this.members.map((member) => [member.server, member]));
        const answers = [answer, ...(answer.others ?? [])];
        const whole = this.rowsWanted(now) * this.interval_ms === this.#span_ms;
        this.#complete_at = whole || answers.every(({ server }) => known.get(server)?.answered) ? now : -Infinity;
        this.columns = answer.columns;
        this.until = answer.from_ms + Math.max(0, answer.rows.length - 1) * this.interval_ms;
        this.members = [...answers, ...(answer.missing ?? [])]
            .map((part) => this.#joined(known.get(part.server)?.points ?? [], part))
            .sort((a, b) => a.server - b.server);
        const begun = Math.min(...this.members.map(({ points }) => points[0]?.at ?? this.until));
        this.seconds = Math.min(this.#span_ms, Math.max(ROWS_SHOWN_MIN * this.interval_ms, this.until - begun)) / 1000;
    }

    /// The member's row at that time, or its current one if `at` is null. Undefined if it has none.
    rowAt({ points, answered }, at) {
        if (at === null) return answered ? points.at(-1)?.row : undefined;
        return points.find((point) => Math.abs(point.at - at) <= this.interval_ms / 2)?.row;
    }

    #joined(old, { server, from_ms = Infinity, rows }) {
        const fresh = (rows ?? []).map((row, i) => ({ at: from_ms + i * this.interval_ms, row }));
        const points = [...old.filter((point) => point.at < from_ms), ...fresh];
        return { server, answered: Boolean(rows), points: points.filter(({ at }) => at > this.until - this.#span_ms) };
    }
}
