import Storage
import Testing

@Suite struct ProcessLineTests {
    @Test func `a name can contain spaces, lines and parentheses`() throws {
        let rest = "1 4710 4709 34817 4708 4194304 0 0 0 0 11 12 0 0 20 0 3 0 815 9 24"
        let line = try #require(ProcessLine("4711 (a) S (b\nc) T \(rest)\n"))
        #expect(line.pid == 4711 && line.name == "a) S (b\nc" && line.isPaused)
        #expect(line.parent == 1 && line.group == 4710 && line.beginning == 815)
        #expect(line.number(14) == 11 && line.number(24) == 24)
        #expect(line.number(3) == nil && line.number(25) == nil && line.number(0) == nil)
    }

    @Test func `a process has ended when its last thread has`() throws {
        func hasEnded(_ state: String, threads: Int) throws -> Bool {
            let rest = "1 7 7 0 -1 4 0 0 0 0 0 0 0 0 20 0 \(threads) 0 815 9 9"
            return try #require(ProcessLine("7 (java) \(state) \(rest)")).hasEnded
        }
        #expect(try !hasEnded("S", threads: 1) && !hasEnded("D", threads: 9))
        #expect(try hasEnded("Z", threads: 1) && hasEnded("X", threads: 1))
        #expect(try !hasEnded("Z", threads: 2))
    }

    @Test(arguments: ["", "(", ")(", ")", "x (a) S 1 2", "7 (a)", "99999999999 (a) S 1"])
    func `a damaged line is no process`(text: String) {
        #expect(ProcessLine(text) == nil)
    }
}
