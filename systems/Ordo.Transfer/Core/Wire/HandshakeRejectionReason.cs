namespace Ordo.Transfer.Core.Wire;

/// <summary>The reason code that follows the sender's nonce in a rejection.</summary>
internal enum HandshakeRejectionReason : byte
{
    /// <summary>The receiver has reached its session or memory limit. The sender may retry.</summary>
    Busy = 1,

    /// <summary>The receiver uses a different protocol version.</summary>
    VersionMismatch = 2,

    /// <summary>The receiver requires encryption, but the sender has no key.</summary>
    KeyRequired = 3,

    /// <summary>The receiver has a different key or no key.</summary>
    KeyMismatch = 4,
}
