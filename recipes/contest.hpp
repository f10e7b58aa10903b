// The name that lock_queue.hpp has in programs for earlier releases.
#pragma once

#include "recipes/lock_queue.hpp"
