// ClickHouse's embedded engine as a process. Each line of standard input is a query, and gets one line of JSON.
//
//   node engine.cjs DATA_DIRECTORY CONFIG_FILE
const readline = require("node:readline");
const { Session } = require("chdb");

const [directory, config] = process.argv.slice(2);
const session = new Session(directory, { connectionArgs: [`--config-file=${config}`] });

function answer(query) {
  try {
    return { rows: session.query(query, "TabSeparated") };
  } catch (error) {
    return { error: String(error.message) };
  }
}

readline.createInterface({ input: process.stdin }).on("line", (query) => console.log(JSON.stringify(answer(query))));
