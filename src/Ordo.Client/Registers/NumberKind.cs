namespace Ordo.Client;

/// <summary>What became of a document number.</summary>
/// <remarks>A newer server can report a value that has no name here.</remarks>
public enum NumberKind
{
    /// <summary>No value was set.</summary>
    Unspecified = 0,

    /// <summary>A request received the number.</summary>
    Issued = 1,

    /// <summary>No document has the number.</summary>
    Void = 2,

    /// <summary>An operator advanced the sequence past the number.</summary>
    Skipped = 3,

    /// <summary>A restore lost the original entry, and an operator accounted for the number when resuming.</summary>
    Restored = 4,
}
