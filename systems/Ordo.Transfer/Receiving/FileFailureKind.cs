using Ordo.Transfer.Core;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Receiving;

/// <summary>The reason why a file was not stored.</summary>
internal enum FileFailureKind
{
    /// <summary>The name or size is not allowed, or the disk has too little space.</summary>
    Rejected,

    /// <summary>An I/O error occurred.</summary>
    WriteFailed,

    /// <summary>The content does not match the sender's digest.</summary>
    DigestMismatch,

    /// <summary>The sender stopped or restarted, or the receiver shut down.</summary>
    Interrupted,
}

internal static class FileFailureKindExtensions
{
    public static string FormatMessage(this FileFailureKind kind, PeerEndPoint from, string name, string reason) =>
        $"{(kind == FileFailureKind.Rejected ? "Rejected" : "Failed to store")} '{name}' "
        + $"from {from.FormatAddress()}:{from.Port}: {reason}.";
}
