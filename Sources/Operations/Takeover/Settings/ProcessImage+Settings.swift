// The settings that a running server has besides its zoo.cfg, and how its successor gets them.

internal import Configuration
import ServerDriver
import ServerHosts
internal import Storage

extension ProcessImage {
    /// Returns the value of a variable.
    private func value(_ name: String) -> String? {
        environment.first { $0.hasPrefix(name + "=") }.map { String($0.dropFirst(name.count + 1)) }
    }

    /// Returns the absolute path of a file that this process names.
    func path(_ name: String) -> String { name.hasPrefix("/") ? name : "\(directory)/\(name)" }

    /// Returns the text of a file that this process names; nil if it cannot be read.
    func text(of name: String) -> String? {
        ((try? AtomicFile.read(path(name), in: POSIXFileSystem())) ?? nil)
            .map { FileText.decode($0) }
    }

    /// Returns its variables, after the scripts beside its zoo.cfg have changed them.
    func sourced(beside configuration: String) -> ServerEnvironment {
        var result = ServerEnvironment(entries: environment)
        result.facts = ServerProgram.facts.merging(["user.dir": directory]) { $1 }
        let file = path(configuration)
        let folder = file[..<(file.lastIndex(of: "/") ?? file.startIndex)]
        for place in ServerEnvironment.scripts(in: folder) {
            if let script = text(of: place) { _ = result.source(script, file: place) }
        }
        return result
    }

    /// The options of a JVM in the order in which they count, and its files with options that cannot be
    /// read.
    ///
    /// A JVM does not read `JVMFLAGS`: Apache's script has put those on the command line.
    private var optionsOfJava: (words: [String], unread: [String]) {
        func options(in name: String) -> [String] { JavaWords.inVariable(value(name) ?? "") }
        let line = words.dropFirst().prefix { $0 != LocalServer.java }
        let all =
            options(in: "JAVA_TOOL_OPTIONS") + options(in: "JDK_JAVA_OPTIONS") + Array(line)
            + options(in: "_JAVA_OPTIONS")
        var unread: [String] = []
        let expanded = all.flatMap { word -> [String] in
            let sign = ["@", "-XX:VMOptionsFile="].first { word.hasPrefix($0) }
            guard let sign, !word.hasPrefix("@@") else { return [word] }
            let file = String(word.dropFirst(sign.count))
            guard let content = text(of: file) else {
                unread.append(path(file))
                return []
            }
            return sign == "@" ? JavaWords.inFile(content) : JavaWords.inVariable(content)
        }
        return (expanded, unread)
    }

    /// Why some options of the server are not known; nil if all are.
    var unknownOptions: String? {
        guard LocalServer.product(in: words) == .apache, let file = optionsOfJava.unread.first
        else { return nil }
        return "its Java command has taken options from \(file), which cannot be read now"
    }

    /// The properties that the server runs with, as `-Dname=value`.
    ///
    /// A login file can use any property, so only those about Apache's log are left out.
    var serverOptions: [String] {
        let isOurs = LocalServer.product(in: words) == .aviary
        let all = isOurs ? sourced(beside: words[2]).javaFlags : optionsOfJava.words
        let closing = lacksAdminServer(all) ? ["-Dzookeeper.admin.enableServer=false"] : []
        return JavaOptions.effective(all + closing).filter {
            $0.hasPrefix("-D") && !JavaOptions.isOfLog($0)
        }
    }

    /// Whether Aviary would open an admin port with these options, although this server has none.
    ///
    /// Apache ZooKeeper 3.10 has another default, and earlier releases need Jetty on their class path.
    private func lacksAdminServer(_ options: [String]) -> Bool {
        // A server without any port still reads its data.
        guard let ports, !ports.isEmpty, let file = LocalServer.configuration(in: words),
            let text = text(of: file)
        else { return false }
        let environment = ServerEnvironment(javaFlags: JavaWords.variable(of: options))
        let admin = ServerConfiguration.parse(text, file: file, environment: environment)
            .configuration.admin
        return admin.isEnabled && admin.port != 0 && !ports.contains(Int(admin.port))
    }

    /// The variable that gives a server of Aviary the same properties; nil if there are none.
    var keptVariable: String? {
        let options = serverOptions
        guard !options.isEmpty else { return nil }
        return "\(ServerEnvironment.keptName)=\(JavaWords.variable(of: options))"
    }

    /// The variables that give a server of Aviary the same properties, and no others.
    var serverVariables: [String] {
        ServerEnvironment.optionNames.map { name in
            (name == ServerEnvironment.keptName ? keptVariable : nil) ?? "\(name)="
        }
    }

    /// Returns the server of Aviary that takes the place of this server.
    func successor(_ program: String, _ configuration: String) -> ProcessImage {
        var new = self
        new.words = [program, "server", configuration]
        new.environment.removeAll { variable in
            ServerEnvironment.optionNames.contains { variable.hasPrefix($0 + "=") }
        }
        new.environment += serverVariables
        return new
    }

    /// Returns the file in which Apache's scripts look for the process id of the server.
    func pidFile(_ configuration: String) -> String? {
        if let named = sourced(beside: configuration).pidFile { return path(named) }
        return text(of: configuration).map {
            let settings = ServerConfiguration.parse($0, file: configuration).configuration
            return path(settings.dataDirectory) + "/zookeeper_server.pid"
        }
    }
}
