using System.Text;
using Ordo.Transfer.Core.Names;
using Ordo.Transfer.Core.StopAndWait;

namespace Ordo.Transfer.Sending;

/// <summary>A file that is to be sent.</summary>
/// <param name="RemoteName">The requested path on the receiver, with <c>/</c> as the separator.</param>
/// <param name="IsFromFolder">Whether the file was found by scanning a directory.</param>
internal sealed record SendItem(string LocalPath, string RemoteName, bool IsFromFolder = false)
{
    /// <summary>
    /// The maximum length of a file name in the stop-and-wait protocol, in bytes. A name of this length fits in a start
    /// message even with the largest sequence number and file size.
    /// </summary>
    public const int MaxStopAndWaitNameBytes = StopAndWaitCodec.MaxStartMessageSize - StopAndWaitCodec.MaxAckSize;

    /// <summary>Whether the name given on the command line is too long for the stop-and-wait protocol.</summary>
    public bool IsTooLongForStopAndWait =>
        !IsFromFolder && Encoding.UTF8.GetByteCount(RemoteName) > MaxStopAndWaitNameBytes;

    /// <summary>
    /// The name for the stop-and-wait protocol, which has no directories. If the path is too long or the file was found
    /// by scanning a directory, the name is only the last path component.
    /// </summary>
    public string StopAndWaitRemoteName =>
        IsFromFolder || IsTooLongForStopAndWait
            ? RemoteName[(RemoteName.AsSpan().LastIndexOfAny(FileNameValidator.PathSeparators) + 1)..]
            : RemoteName;
}
