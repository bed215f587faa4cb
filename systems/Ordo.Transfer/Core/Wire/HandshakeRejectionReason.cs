namespace Ordo.Transfer.Core.Wire;

/// <summary>
/// Why the receiver rejected a handshake. A Reject datagram contains the sender's nonce, followed by this code.
/// </summary>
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
