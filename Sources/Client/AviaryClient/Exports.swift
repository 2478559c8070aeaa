// The types of other modules that the interface of the client uses. An application needs no other
// import for them. Everything else in these modules is for this package alone.

@_exported public import struct AviaryJute.ByteString
@_exported public import struct AviaryRecords.ACL
@_exported public import struct AviaryRecords.ErrorCode
@_exported public import struct AviaryRecords.Identity
@_exported public import struct AviaryRecords.Path
@_exported public import struct AviaryRecords.Permissions
@_exported public import struct AviaryRecords.SessionID
@_exported public import struct AviaryRecords.Stat
@_exported public import struct AviaryRecords.Zxid
