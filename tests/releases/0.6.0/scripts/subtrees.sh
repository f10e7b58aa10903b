#!/usr/bin/env bash
# Copying and pruning, as a user's script has them. The environment is that of curl.sh.
set -u

# --- a queue keeps its numbers when it is copied
{
    zabctl create /queue
    zabctl create -s /queue/job- one
    zabctl create -s /queue/job- two
    zabctl delete /queue/job-0000000001
    zabctl cp /queue /copy
} >>messages
zabctl create -s /copy/job- three

# --- pruning
zabctl deleteall /copy --older-than 7d >>messages
zabctl ls /copy
zabctl deleteall /copy --children >>messages
zabctl getAllChildrenNumber /copy
