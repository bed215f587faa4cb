using System.Text;
using Ordo.Transfer.Core.Names;
using Ordo.Transfer.Core.StopAndWait;

namespace Ordo.Transfer.Sending;

/// <summary>A file that is to be sent.</summary>
/// <param name="RemoteName">
/// What the other side is to call it: a name, or a path with <c>/</c> when it comes from a folder.
/// </param>
/// <param name="IsFromFolder">Whether it comes from a folder.</param>
internal sealed record SendItem(string LocalPath, string RemoteName, bool IsFromFolder = false)
{
    /// <summary>
    /// The longest name of the classic protocol, in bytes: two of the longest numbers leave so much room in a start.
    /// </summary>
    public const int MaxStopAndWaitNameBytes = StopAndWaitCodec.MaxStartMessageSize - StopAndWaitCodec.MaxAckSize;

    /// <summary>Whether the name the user wrote is too long for the classic protocol.</summary>
    public bool IsTooLongForStopAndWait =>
        !IsFromFolder && Encoding.UTF8.GetByteCount(RemoteName) > MaxStopAndWaitNameBytes;

    /// <summary>
    /// Its name in the classic protocol, which knows no folders: the last component of one from a folder, or too long.
    /// </summary>
    public string StopAndWaitRemoteName =>
        IsFromFolder || IsTooLongForStopAndWait
            ? RemoteName[(RemoteName.AsSpan().LastIndexOfAny(FileNameValidator.PathSeparators) + 1)..]
            : RemoteName;
}
