// The program's entry point. The subcommands are defined in Commands.

import ArgumentParser
import CCommit
import Commands

AviaryCommand.begin()
// Only this small target is compiled again after each commit.
await AviaryCommand.program(
    commit: unsafe String(cString: aviary_commit()), tag: unsafe String(cString: aviary_tag()))
