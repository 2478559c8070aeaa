import Testing

@testable import Configuration

struct ConsoleKeysTests {
    private func parse(_ line: String) -> (ConsoleConfiguration, [ConfigurationProblem]) {
        let (configuration, problems) = ServerConfiguration.parse(
            "dataDir=/d\n" + line, file: "zoo.cfg")
        return (configuration.console, problems)
    }

    @Test func `the console is for this machine unless a key opens it`() {
        #expect(parse("").0 == ConsoleConfiguration() && parse("").0.audience == .loopback)
        #expect(parse("aviary.console=ALL").0.audience == .all)
        let hosts = parse("aviary.console.hosts= Zk.Example.com , b,").0.hosts
        #expect(hosts == ["zk.example.com", "b"])
    }

    @Test(
        arguments: [
            "aviary.console=everybody", "aviary.console=", "aviary.console.hosts=a:8080",
            "aviary.console.hosts=http://a", "aviary.console.changes=1",
        ])
    func `a wrong value prevents the start`(_ line: String) {
        #expect(parse(line).1.map(\.severity) == [.error])
    }
}
