// The program's entry point. The verbs are defined in AviaryCommands.

import ArgumentParser
import Commands
import CCommit

AviaryCommand.begin()
// Only this small target is compiled again after each commit.
await AviaryCommand.program(
    commit: unsafe String(cString: aviary_commit()), tag: unsafe String(cString: aviary_tag()))
