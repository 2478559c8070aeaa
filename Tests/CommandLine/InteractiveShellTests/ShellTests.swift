import AviaryClient
import AviaryRecords
import Synchronization
import Testing

@testable import InteractiveShell

@Suite struct ShellTests {
    @Test func `a created znode can be listed, read, changed and deleted`() async {
        let (lines, code) = await ShellBench().run(
            "create /b two", "create /a 'one word'", "ls /", "get /a", "set /a new", "get /a",
            "delete /a", "ls /", "create /none", "get /none", "create /empty ''", "get /empty")
        #expect(
            lines == [
                "! Created /b", "! Created /a", "[a, b]", "one word", "new", "[b]",
                "! Created /none", "null", "! Created /empty", "",
            ])
        #expect(code == 0)
    }

    @Test(arguments: [
        ("get /x", "Node does not exist: /x"),
        ("stat /x", "Node does not exist: /x"),
        ("create /a", "Node already exists: /a"),
        ("create /x/y", "Node does not exist: /x/y"),
        ("create /e/x", "Ephemerals cannot have children: /e/x"),
        ("delete /a", "Node not empty: /a"),
        ("delete -v 4 /a", "version No is not valid : /a"),
        ("set -v x /a b", "-v takes a version number, not x"),
        ("ls a", "Path must start with / character"),
        ("ls /a/", "Path must not end with / character"),
        ("ls -q /a", "Unrecognized option: -q"),
        ("set -v", "Missing argument for option: v"),
        ("get", "get [-s] [-w] [-b] [-x] path"),
        ("create -c -s /x", "-c cannot be combined with -s or -e."),
        ("create -t 5 -e /x", "TTLs cannot be used with Ephemeral znodes"),
        ("create -t 0 /x", "ttl must be positive and cannot be larger than: 1099511627775"),
        ("create /x d bogus", "KeeperErrorCode = InvalidACL"),
        ("redo 7", "Command index out of range"),
    ])
    func `failed requests print the messages of zkCli`(_ line: String, _ text: String) async {
        let bench = ShellBench()
        _ = await bench.run("create /a", "create /a/b", "create -e /e")
        let (lines, code) = await bench.run(line)
        #expect(code == 1)
        #expect(lines.contains { $0.hasPrefix("! \(text)") }, "\(lines)")
    }

    @Test func `a single command returns its own exit code`() async {
        let bench = ShellBench()
        #expect(await bench.once("create", "/a", "two words").code == 0)
        #expect(await bench.once("get", "/a") == (["two words"], 0))
        #expect(await bench.once("get", "/b").code == 1)
        let unknown = await bench.once("frobnicate")
        #expect(unknown.code == 127)
        #expect(
            unknown.lines == ["! Command not found: frobnicate. 'help' lists all commands."])
        let near = await bench.once("delet", "/a")
        #expect(
            near.lines
                == ["! Command not found: delet. Did you mean delete? 'help' lists all commands."])
        #expect(await bench.once("-timeout", "soon", "ls", "/").code == 64)
        #expect(await bench.once("-server", "a:x", "ls", "/").code == 64)
    }

    @Test func `an unreachable server is reported at once, with the next steps`() async {
        let bench = ShellBench()
        bench.tree.state.withLock { $0.state = .connecting }
        let (lines, code) = await bench.once("-server", "nowhere:1", "ls", "/")
        #expect(code == 69)
        #expect(lines.first?.contains("No server could be reached at nowhere:1") == true)
        // Commands that need no server run without a connection.
        #expect(await bench.once("-server", "nowhere:1", "help").code == 0)
    }

    @Test
    func `a script returns the exit code of its last command, with -strict of its last failure`()
        async
    {
        #expect(await ShellBench().run("get /x", "ls /").code == 0)
        #expect(await ShellBench().run("ls /", "get /x").code == 1)
        #expect(await ShellBench().run("get /x", "ls /", options: ["-strict"]).code == 1)
        #expect(await ShellBench().run("ls /", "ls /", options: ["-strict"]).code == 0)
        #expect(await ShellBench().run("get /x", "ls /", terminal: true).code == 0)
        #expect(await ShellBench().run("ls /", "get /x", "quit", terminal: true).code == 1)
        #expect(await ShellBench().run("ls /", "get /x", "exit", terminal: true).code == 1)
        #expect(await ShellBench().run("# get /x", "", "quit", "get /x").code == 0)
        #expect(await ShellBench().run("ls /", "exit", "get /x").code == 0)
    }

    @Test func `quotas are set, listed and removed as in zkCli`() async {
        let bench = ShellBench()
        _ = await bench.run("create /app", "create /app/inner", "create /zookeeper")
        let limits = "count=100,bytes=-1=;byteHardLimit=-1;countHardLimit=-1"
        #expect(await bench.run("setquota -n 100 /app").lines == [])
        #expect(
            await bench.run("listquota /app").lines == [
                "! absolute path is /zookeeper/quota/app/zookeeper_limits",
                "Output quota for /app \(limits)", "Output stat for /app count=0,bytes=0",
            ])
        // A second limit does not change the first.
        _ = await bench.run("setquota -B 5000 /app")
        #expect(
            await bench.run("get /zookeeper/quota/app/zookeeper_limits").lines
                == ["count=100,bytes=-1=;byteHardLimit=5000;countHardLimit=-1"])
        #expect(
            await bench.run("setquota -n 5 /app/inner").lines
                == ["! /app/inner has a parent /app which has a quota"])
        _ = await bench.run("delquota -n /app")
        #expect(
            await bench.run("get /zookeeper/quota/app/zookeeper_limits").lines
                == ["count=-1,bytes=-1=;byteHardLimit=5000;countHardLimit=-1"])
        #expect(await bench.run("delquota /app", "ls /zookeeper/quota").lines == ["[]"])
        #expect(await bench.run("delquota /app").lines == ["Quota does not exist for /app"])
        _ = await bench.run("setquota -b 0 /app/inner")
        #expect(
            await bench.run("setquota -n 5 /app").lines
                == ["! /app has a child /app/inner which has a quota"])
    }

    @Test(arguments: [
        ("setquota -n 0 /app", "the num quota must be greater than zero"),
        ("setquota -n 99999999999 /app", "-n takes a number, not 99999999999"),
        ("setquota -b -1 /app", "the bytes quota must be greater than or equal to zero"),
        ("setquota -n 1 -b 1 /app", "The option 'b' was specified but an option from this group"),
        ("setquota /app", "Missing required option: [-n num soft quota"),
        ("setquota -n 1 /nope", "/nope does not exist."),
        ("setquota -n 1 /zookeeper/quota/x", "cannot set a quota under the path: /zookeeper/quota"),
        ("addWatch -m SOMETIMES /app", "-m takes PERSISTENT or PERSISTENT_RECURSIVE"),
    ])
    func `invalid quotas and watches are rejected`(_ line: String, _ text: String) async {
        let bench = ShellBench()
        _ = await bench.run("create /app")
        let (lines, code) = await bench.run(line)
        #expect(code == 1 && lines.first?.hasPrefix("! \(text)") == true, "\(lines)")
    }

    @Test func `quotas written by other programs are parsed`() {
        #expect(QuotaText(Array("count=5,bytes=7".utf8)).text == "count=5,bytes=7")
        #expect(
            QuotaText(Array("count=x;;=,bytes=,ünknown=3".utf8)).text
                == "count=-1,bytes=-1=;ünknown=3")
        #expect(QuotaText([0xff, 0x3d, 0x31]).text.hasPrefix("count=-1,bytes=-1"))
        #expect(QuotaText(nil).text == "count=-1,bytes=-1")
    }

    @Test func `persistent watches are added and removed`() async {
        let bench = ShellBench()
        _ = await bench.run("addWatch /a", "addWatch -m PERSISTENT /b")
        #expect(
            bench.tree.state.withLock { $0.lastingWatches } == [
                "/a": .recursive, "/b": .persistent,
            ])
        #expect(await bench.run("removewatches -p /a").code == 1)
        #expect(
            await bench.run("removewatches /a").lines == [
                "! \nWATCHER::\n\nWatchedEvent state:SyncConnected type:PersistentWatchRemoved "
                    + "path:/a zxid: -1"
            ])
        #expect(
            await bench.run("removewatches /a").lines == [
                "! KeeperErrorCode = No such watcher for /a"
            ])
    }

    @Test(arguments: [
        ("delet /a", "delete"), ("getacl /a", "getAcl"), ("hist", "history"), ("del /a", "delete"),
        ("help lss", "ls"), ("gte /a", "get"), ("sl /", "ls"), ("rm /a", "delete"),
        ("cat /a", "get"),
    ])
    func `an unknown command gets one line with the nearest one`(_ line: String, _ near: String)
        async
    {
        let (lines, code) = await ShellBench().run(line)
        #expect(lines.count == 1 && code == 127)
        #expect(lines.first?.contains("Did you mean \(near)?") == true, "\(lines)")
    }

    @Test func `a version without -v counts, as in ZooKeeper 3.4`() async {
        let bench = ShellBench()
        _ = await bench.run("create /a x")
        #expect(
            await bench.run("set /a y 7").lines.last == "! version No is not valid : /a")
        #expect(await bench.run("delete /a 7").lines.last == "! version No is not valid : /a")
        #expect(await bench.run("set /a y 0", "get /a").lines.last == "y")
        let words = await bench.run("set /a two words", "get /a").lines
        #expect(words.first?.hasPrefix("! 'words' is not a part of the data") == true)
        #expect(words.last == "two")
        #expect(await bench.run("delete /a 2").code == 0)
    }

    @Test func `commands of older releases work, but are not in the help`() async {
        let bench = ShellBench()
        _ = await bench.run("create /t", "create /t/a")
        let listed = await bench.run("ls2 /t").lines
        #expect(listed.count == 3 && listed[1] == "[a]" && listed[2].contains("numChildren = 1"))
        #expect(await bench.run("rmr /t", "ls /").lines.last == "[]")
        #expect(await bench.run("help").lines.allSatisfy { !$0.contains("rmr") })
    }

    @Test func `a subtree is listed with parents first and deleted with children first`() async {
        let bench = ShellBench()
        _ = await bench.run(
            "create /t", "create /t/b", "create /t/a", "create /t/a/x", "create /t/a/x/z",
            "create /t/b/y")
        #expect(
            await bench.run("ls -R /t").lines == [
                "/t", "/t/a", "/t/b", "/t/a/x", "/t/a/x/z", "/t/b/y",
            ])
        #expect(await bench.run("getAllChildrenNumber /t").lines == ["5"])
        #expect(await bench.run("deleteall -b 2 /t", "ls /").lines == ["[]"])
        #expect(await bench.run("deleteall /t").lines == ["! Node does not exist: /t"])
    }

    @Test func `access control lists are parsed, checked and printed`() async {
        let bench = ShellBench()
        _ = await bench.run("create /a x world:anyone:r,auth:u:p:cdrwa")
        #expect(
            await bench.run("getAcl /a").lines == [
                "'world,'anyone\n: r", "'auth,'u:p\n: cdrwa",
            ])
        #expect(
            await bench.run("setAcl /a bogus").lines == [
                "! bogus does not have the form scheme:id:perm", "! Acl is not valid : null",
            ])
        #expect(
            await bench.run("setAcl -R /a world:anyone:wz", "getAcl /a").lines == [
                "! Unknown perm type: z", "'world,'anyone\n: w",
            ])
        #expect(
            await bench.run("setAcl /a world:anyone:z", "getAcl /a").lines == [
                "! Unknown perm type: z", "! Acl is not valid : null", "'world,'anyone\n: w",
            ])
    }

    @Test func `a stat is printed with one field in each line`() async {
        let bench = ShellBench()
        let lines = await bench.run("create -e /e abc", "stat /e").lines
        let fields = (lines.last ?? "").split(separator: "\n").map(String.init)
        #expect(fields.count == 11)
        #expect(fields.first == "cZxid = 0x10")
        #expect(fields[1].hasPrefix("ctime = ") && fields[1].hasSuffix(" 1970"))
        #expect(fields[8...] == ["ephemeralOwner = 0x1abc", "dataLength = 3", "numChildren = 0"])
    }

    @Test func `history counts from 0, and redo runs a line again`() async {
        let lines = await ShellBench().run(
            "create -s /a-", "history", "redo 0", "redo 2", "redo 99", "printwatches",
            "printwatches off", "printwatches"
        ).lines
        #expect(
            lines == [
                "! Created /a-0000000000", "0 - create -s /a-", "1 - history",
                "! Created /a-0000000001", "! Created /a-0000000002",
                "! Command index out of range", "printwatches is on", "printwatches is off",
            ])
    }

    @Test func `reconfig sends joining members, leaving members or the complete list`() async {
        let lines = await ShellBench().run(
            "reconfig -add server.4=H:1:2;3 -remove 1,2 -v 1f",
            "reconfig -members server.1=h:1:2;3",
            "reconfig -members a -add b", "reconfig -v x -remove 1", "reconfig -file /no/such/file"
        ).lines
        #expect(
            lines == [
                "Committed new configuration:\nserver.4=h:1:2;3 1,2 - 31",
                "Committed new configuration:\n- - server.1=h:1:2;3 -1",
                "! Can't use -file or -members together with -add or -remove (mixing incremental "
                    + "and non-incremental modes is not allowed)",
                "! -v takes a hexadecimal version, not x",
                "! Error processing /no/such/file: there is no such file",
            ])
    }

    @Test func `after close, commands fail until connect`() async {
        let lines = await ShellBench().run("close", "ls /", "connect other:1", "ls /").lines
        #expect(lines == ["! Not connected", "[]"])
    }

    @Test func `credentials are added and shown`() async {
        let bench = ShellBench()
        let (lines, code) = await bench.run("addauth digest u:p", "whoami", "addauth bogus x")
        #expect(
            lines == [
                "Auth scheme: User", "ip: 127.0.0.1", "digest: u",
                "! KeeperErrorCode = AuthFailed",
            ])
        #expect(code == 1)
    }

    @Test func `an unexpected failure is reported with its error code`() async {
        let bench = ShellBench()
        bench.tree.state.withLock { $0.failure = .connectionLoss }
        #expect(
            await bench.run("get /", "sync /").lines == [
                "! KeeperErrorCode = ConnectionLoss for /", "! Sync has failed. rc=-4",
            ])
    }

    @Test func `the config is shortened to one line for clients`() {
        let config = """
            server.1=a:2888:3888:participant;0.0.0.0:2181
            server.2=b:2888:3888:observer;2182
            version=1a
            """
        #expect(ConfigCommand.clientLine(config) == "1a 0.0.0.0:2181,2182")
        #expect(ConfigCommand.clientLine("") == " ")
    }

    @Test func `completion offers commands and paths`() async {
        let bench = ShellBench()
        _ = await bench.run("create /app", "create /apple", "create /app/x")
        bench.tree.state.withLock { $0.state = .connected }
        let completer = Completer(session: bench.tree)
        #expect(
            await completer.offers(for: "get") == [
                "get", "getAcl", "getAllChildrenNumber", "getEphemerals",
            ])
        #expect(await completer.offers(for: "get -s -") == ["-b", "-w", "-x"])
        #expect(await completer.offers(for: "addWatch -m PERSISTENT_") == ["PERSISTENT_RECURSIVE"])
        #expect(await completer.offers(for: "help sta") == ["stat"])
        #expect(await completer.offers(for: "printwatches o") == ["off", "on"])
        #expect(await completer.offers(for: "ls ") == ["/"])
        #expect(await completer.offers(for: "get /ap") == ["/app", "/apple"])
        #expect(await completer.offers(for: "get /app/") == ["/app/x"])
        #expect(await completer.offers(for: "get x") == [])
        #expect(await completer.offers(for: "get /gone/") == [])
        #expect(Completer.commonBeginning(["/app", "/apple"]) == "/app")
        #expect(Completer.commonBeginning([]) == "")
    }
}
