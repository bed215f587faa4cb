using System.Globalization;
using Ordo.Primitives;
using Ordo.Transfer.Core;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Receiving;

/// <summary>
/// What the published server prints, letter by letter: people and scripts look for these lines.
/// </summary>
internal static class ClassicServerTexts
{
    /// <summary>It listens.</summary>
    public const string Ready = "Server is ready to recieve messages";

    /// <summary>A message came again.</summary>
    public const string Duplicate = "Received duplicate";

    /// <summary>A file is there.</summary>
    public const string Complete = "File download complete=========================================================";

    public static string Started(Peer from) => $"starting message was recieved from client: {Address(from)}";

    public static string Name(string name) => $"File name is: {PlainLine.Of(name)}";

    public static string Size(long size) => string.Create(CultureInfo.InvariantCulture, $" Total size is: {size}");

    public static string Progress(long received, long size) =>
        string.Create(CultureInfo.InvariantCulture, $"Size of the data sent until now: {received}, file_size = {size}");

    public static string Silent(Peer from) =>
        $"Client was inactive for 3s, the session will be deleted {Address(from)}";

    private static string Address(Peer peer) =>
        string.Create(CultureInfo.InvariantCulture, $"('{peer.ToText()}', {peer.Port})");
}
