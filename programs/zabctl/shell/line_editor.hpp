// Line editing, history and tab completion on the terminal, with libedit, which reads the user's ~/.editrc.
//
// - A slash added by tab completion is removed if the word ends there, because no path ends with a slash.
// - The history is stored in $XDG_STATE_HOME/zabctl/history (default: ~/.local/state/zabctl/history), readable only by
//   the user.
#pragma once

#include "programs/zabctl/shell/line_source.hpp"

#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/signal_set.hpp>
#include <histedit.h>

#include <filesystem>

namespace zabd::zabctl {

class LineEditor : public LineSource {
public:
    LineEditor(EventLoop& loop, Complete complete);
    ~LineEditor() override;
    LineEditor(const LineEditor&) = delete;
    LineEditor& operator=(const LineEditor&) = delete;

    std::optional<std::string> read(const std::string& prompt) override;
    void print(std::string_view lines) override;
    void remember(const std::string& line) override;
    [[nodiscard]] bool interactive() const override { return true; }

private:
    struct EndEditLine {
        void operator()(EditLine* editor) const { ::el_end(editor); }
    };
    struct EndHistory {
        void operator()(History* history) const { ::history_end(history); }
    };

    // Callbacks of libedit.
    static LineEditor& self(EditLine* editor);
    static char* prompt(EditLine* editor);
    static int read_character(EditLine* editor, wchar_t* character);
    static unsigned char complete(EditLine* editor, int);

    bool wait_for_input();
    int decode_character(wchar_t& character);
    void erase_added_slash(wchar_t& character);
    unsigned char offer(const Candidates& candidates);
    void follow_resizes();
    void load_history();

    EventLoop& loop_;
    Complete complete_;
    boost::asio::posix::stream_descriptor terminal_;
    boost::asio::signal_set resized_;
    std::unique_ptr<EditLine, EndEditLine> editor_;
    std::unique_ptr<History, EndHistory> history_;
    std::filesystem::path history_file_;
    std::string prompt_;
    bool slash_added_ = false;  // by the last key, which was the tab key
    wchar_t delayed_ = 0;       // the next key; 0: none
    bool waiting_ = false;      // an async_wait for the terminal is pending
    bool readable_ = false;
    bool editing_ = false;  // a prompt with an unfinished line is on the screen
};

}  // namespace zabd::zabctl
