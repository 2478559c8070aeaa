import AviaryJute
import AviaryRecords
import Testing

@Test(arguments: [nil, ByteString("orders.1f")], [Epoch.zero, Epoch(1001)])
func `a greeting has a name, the epoch of a recovery, both or neither`(
    name: ByteString?, epoch: Epoch
) throws {
    var writer = JuteWriter()
    writer.writeInt32(LearnerInfo.protocolVersion)
    EnsembleMark.write(name, to: &writer)
    RecoveryMark.write(epoch, to: &writer)
    let data = writer.copyBytes()
    #expect(RecoveryMark.read(atEndOf: data) == epoch)
    // Older releases read only the name.
    var reader = JuteReader(data.rawSpan)
    _ = try reader.readInt32()
    let found = EnsembleMark.read(from: &reader)
    #expect(found == name)
}
