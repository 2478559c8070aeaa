import Testing

@testable import Configuration

struct AdministrationKeysTests {
    private func parse(_ lines: String...) -> (
        configuration: ServerConfiguration, problems: [ConfigurationProblem]
    ) {
        ServerConfiguration.parse(
            (["dataDir=/d", "clientPort=2181"] + lines).joined(separator: "\n"), file: "zoo.cfg")
    }

    @Test func `the defaults are those of Apache ZooKeeper`() {
        let (configuration, problems) = parse()
        #expect(problems.isEmpty)
        #expect(configuration.admin.isEnabled && configuration.admin.port == 8080)
        #expect(configuration.admin.commandURL == "/commands")
        #expect(!configuration.metrics.isEnabled && configuration.metrics.port == 7000)
    }

    @Test func `keys are read with and without the prefix zookeeper`() {
        let (configuration, problems) = parse(
            "zookeeper.admin.serverPort=9090", "admin.commandURL=/admin/",
            "admin.enableServer=False", "admin.rateLimiterIntervalInMS=0",
            "metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider",
            "metricsProvider.httpPort=7001")
        #expect(problems.isEmpty)
        #expect(configuration.admin.port == 9090 && configuration.admin.commandURL == "/admin")
        #expect(!configuration.admin.isEnabled)
        #expect(configuration.admin.rateLimitMilliseconds == 0)
        #expect(configuration.metrics.isEnabled && configuration.metrics.port == 7001)
    }

    @Test(
        arguments: [
            ("24", 86_400_000), ("0", 0), ("-1", 0), ("500ms", 1000), ("90s", 90_000),
            ("30m", 1_800_000), ("2H", 7_200_000), ("7d", 604_800_000),
            ("2147483647d", 3_153_600_000_000),
        ] as [(String, Int64)])
    func `the purge interval is in hours or has a unit`(_ text: String, _ milliseconds: Int64) {
        let (configuration, problems) = parse("autopurge.purgeInterval=\(text)")
        #expect(problems.isEmpty && configuration.purgeInterval == milliseconds)
    }

    @Test(arguments: [
        "autopurge.purgeInterval=1w", "autopurge.purgeInterval=", "autopurge.purgeInterval=m",
        "autopurge.purgeInterval=1 h", "autopurge.purgeInterval=-2",
        "admin.serverPort=70000", "admin.commandURL=commands", "admin.idleTimeout=-1",
        "metricsProvider.httpPort=x", "aviary.jmxExporter=7071", "aviary.jmxExporter=70000:example",
    ])
    func `an impossible value is an error`(_ line: String) {
        #expect(parse(line).problems.contains { $0.severity == .error })
    }

    @Test func `a value that is neither true nor false counts as false, with a warning`() {
        let (configuration, problems) = parse("admin.enableServer=yes")
        #expect(!configuration.admin.isEnabled)
        #expect(problems.map(\.severity) == [.warning])
    }

    @Test func `a custom class gives a warning, and an error at the start of a server`() {
        let line = "metricsProvider.className=com.example.Mine"
        #expect(parse(line).problems.map(\.severity) == [.warning])
        var environment = ServerEnvironment()
        environment.isStart = true
        let problems = ServerConfiguration.parse(
            "dataDir=/d\n\(line)", file: "zoo.cfg", environment: environment
        ).problems
        #expect(problems.map(\.severity) == [.error], "a server must not start with it")
        #expect(
            parse("metricsProvider.className=org.apache.zookeeper.metrics.impl.NullMetricsProvider")
                .problems.isEmpty)
    }

    @Test func `keys without effect get one warning for each reason, and unknown keys their own`() {
        let problems = parse(
            "serverCnxnFactory=x", "jvm.pause.monitor=true", "tcpKeepAlive=true",
            "pathStats.enabled=true", "snapCuont=5", "audit.enable=false"
        ).problems.map(\.message)
        #expect(
            problems == [
                "unknown key snapCuont; did you mean snapCount?",
                "accepted, but these keys are always on here and have no effect: tcpKeepAlive",
                "accepted, but these keys have no counterpart here and no effect: "
                    + "serverCnxnFactory, jvm.pause.monitor, pathStats.enabled",
            ])
    }

    @Test func `every key has only one meaning`() {
        #expect(KnownKeys.read.isDisjoint(with: KnownKeys.withoutCounterpart))
        #expect(KnownKeys.alwaysOn.isDisjoint(with: KnownKeys.withoutCounterpart))
        #expect(KnownKeys.alwaysOn.isDisjoint(with: KnownKeys.read))
    }
}
