#include "core/ensemble/learner_answers.hpp"

#include "base/assert.hpp"

#include <algorithm>

namespace zabd::core {

void LearnerAnswers::add(const zab::LearnerChanged& learner) {
    ZABD_ASSERT(!contains(learner.link));
    learners_[learner.link] = {.committed_sent = learner.committed_known, .zabd = learner.zabd};
}

void LearnerAnswers::remove(LinkId link) {
    const auto found = learners_.find(link);
    if (found == learners_.end()) return;
    ZABD_ASSERT(answers_queued_ >= found->second.answers.size());
    answers_queued_ -= found->second.answers.size();
    learners_.erase(found);
}

void LearnerAnswers::clear() {
    learners_.clear();
    answers_queued_ = 0;
}

bool LearnerAnswers::is_zookeeper(LinkId link) const {
    const auto found = learners_.find(link);
    return found != learners_.end() && !found->second.zabd;
}

void LearnerAnswers::note_committed(LinkId link, Zxid committed) {
    const auto found = learners_.find(link);
    if (found != learners_.end()) found->second.committed_sent = std::max(found->second.committed_sent, committed);
}

void LearnerAnswers::queue_answer(LinkId link, Answer answer) {
    const auto found = learners_.find(link);
    if (found == learners_.end()) return;
    found->second.answers.push_back(answer);
    ++answers_queued_;
}

void LearnerAnswers::confirm_sync(LinkId link, Zxid bound) {
    const auto found = learners_.find(link);
    if (found != learners_.end()) --found->second.syncs_unconfirmed;
    queue_answer(link, {bound});
}

std::optional<std::pair<LinkId, LearnerAnswers::Answer>> LearnerAnswers::next_answer() {
    if (answers_queued_ == 0) return std::nullopt;
    for (auto& [link, learner] : learners_) {
        if (learner.answers.empty() || learner.answers.front().bound > learner.committed_sent) continue;
        const auto answer = learner.answers.front();
        learner.answers.pop_front();
        --answers_queued_;
        return std::pair(link, answer);
    }
    return std::nullopt;
}

std::size_t LearnerAnswers::syncs_pending() const {
    std::size_t count = 0;
    for (const auto& [link, learner] : learners_)
        count += learner.syncs_unconfirmed +
                 static_cast<std::size_t>(std::ranges::count(learner.answers, SessionId::kNone, &Answer::session));
    return count;
}

}  // namespace zabd::core
