// Programs that import this target see these types without a further import.

@_exported public import struct AviaryRecipeMachines.CachedZnode
@_exported public import enum AviaryRecipeMachines.SessionEnd
