// Start it several times: one copy leads and numbers the jobs, and another becomes leader when that one is killed or
// paused.
//
//     scheduler SERVERS LAST_JOB
#include <zabd/zabd.hpp>

#include <iostream>
#include <string>
#include <thread>

using namespace std::chrono_literals;
using namespace zabd::simple;

/// True: all jobs are done.
bool run_jobs(Client& client, const Grant& leadership, int last_job) {
    while (leadership.held()) {
        const auto done = client.get("/scheduler/done");
        const int job = done.data.empty() ? 1 : std::stoi(done.data) + 1;
        if (job > last_job) return true;
        client.set(leadership, "/scheduler/done", std::to_string(job), done.stat.version);  // only while we lead
        std::cout << "job " << job << std::endl;
        std::this_thread::sleep_for(10ms);
    }
    return false;
}

int main(int argc, char** argv) try {
    Client client(argc > 1 ? argv[1] : "127.0.0.1:2181");
    const int last_job = argc > 2 ? std::stoi(argv[2]) : 3;
    client.ensure_path("/scheduler/done");
    Election election(client, "/scheduler/leader");
    for (;;) {
        try {
            if (run_jobs(client, election.lead(), last_job)) return 0;
        } catch (const Error& error) {
            if (!error.is_retryable() && error.code() != Errc::kFenced) throw;
            std::this_thread::sleep_for(100ms);
        }
    }
} catch (const std::exception& error) {
    std::cerr << error.what() << '\n';
    return 1;
}
