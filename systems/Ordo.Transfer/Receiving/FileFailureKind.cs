using Ordo.Transfer.Core;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Receiving;

/// <summary>Why a file was given up.</summary>
internal enum FileFailureKind
{
    /// <summary>It may not be stored, or there is no room for it.</summary>
    Rejected,

    /// <summary>The disk could not take it.</summary>
    WriteFailed,

    /// <summary>It is not what the sender has.</summary>
    DigestMismatch,

    /// <summary>
    /// Its transfer broke off: the sender says nothing, has begun anew, or is not waited for at the end of the
    /// receiver.
    /// </summary>
    Interrupted,
}

/// <summary>The line for people about a file that was given up.</summary>
internal static class FileFailureKindExtensions
{
    public static string FormatMessage(this FileFailureKind kind, PeerEndPoint from, string name, string reason) =>
        $"'{name}' from {from.FormatAddress()}:{from.Port} is {(kind == FileFailureKind.Rejected ? "refused" : "not stored")}: {reason}.";
}
