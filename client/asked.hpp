// The name that request_description.hpp has in programs for earlier releases.
#pragma once

#include "client/request_description.hpp"
