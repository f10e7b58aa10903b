// A program in C++17 that runs the Asio of its own Boost while it uses <zabd/zabd.hpp>. Prints what it has seen.
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/version.hpp>
#include <zabd/zabd.hpp>

#include <iostream>

static_assert(__cplusplus == 201703L, "the library has raised the program's standard");

int main(int, char** argv) {
    using namespace zabd::simple;
    boost::asio::io_context io;
    auto waiting = boost::asio::make_work_guard(io);
    Client client(argv[1]);
    client.ensure_path("/beside");
    const auto watch = client.watch("/beside", [&](const Event& event) {
        if (event.type != Event::Type::kDataChanged) return;
        boost::asio::post(io, [&] {
            std::cout << client.get("/beside").data << '\n';
            waiting.reset();
        });
    });
    boost::asio::steady_timer timer(io, Millis(1));
    timer.async_wait([&](const boost::system::error_code&) {
        try {
            client.remove("/none");
        } catch (const Error& error) {
            std::cout << error.what() << '\n';
        }
        client.set(Lock(client, "/lock").acquire(), "/beside", BOOST_LIB_VERSION);
    });
    io.run();
}
