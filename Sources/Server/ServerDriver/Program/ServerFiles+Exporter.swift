import Configuration
import Storage

// The file with the rules of a JMX exporter.

extension ServerFiles {
    /// Reads the file that `aviary.jmxExporter` names; a server also starts without it.
    mutating func readExporterRules(in fileSystem: any FileSystem) -> [ConfigurationProblem] {
        guard let exporter = configuration.metrics.jmxExporter, exporter.dialect == nil else {
            return []
        }
        let content = try? AtomicFile.read(AbsolutePath.of(exporter.rules), in: fileSystem)
        let warning = configuration.metrics.jmxExporter?.recognize(
            content.map { FileText.decode($0) })
        return warning.map { [ConfigurationProblem(.warning, $0, file: path, line: nil)] } ?? []
    }
}
