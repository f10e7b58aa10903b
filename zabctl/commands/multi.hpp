// `multi create /a x ; set /b y -v 3 ; delete /c ; check /d -v 1`: applies all operations atomically, or none.
//
// On the command line, all operations may be one quoted argument. In a file, each line is an operation, too.
#pragma once

#include "zabctl/command.hpp"

#include <string>
#include <vector>

namespace zabd::zabctl {

class MultiCommand : public Command {
public:
    void declare(CLI::App& app) override;
    boost::asio::awaitable<void> run(Context& context) override;

private:
    [[nodiscard]] std::vector<std::vector<std::string>> operation_words() const;

    std::vector<std::string> words_;
    std::string file_;
};

}  // namespace zabd::zabctl
