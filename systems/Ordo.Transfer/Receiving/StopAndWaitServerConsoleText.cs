using System.Globalization;
using Ordo.Primitives;
using Ordo.Transfer.Core;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Receiving;

/// <summary>
/// The lines that the receiver prints for stop-and-wait transfers. The protocol comes from a university course project.
/// The lines copy the output of that project's server, including its misspellings, because scripts depend on the exact
/// text.
/// </summary>
internal static class StopAndWaitServerConsoleText
{
    public const string ServerReadyLine = "Server is ready to recieve messages";

    public const string DuplicateReceivedLine = "Received duplicate";

    public const string DownloadCompleteLine =
        "File download complete=========================================================";

    public static string FormatStartMessageReceived(PeerEndPoint from) =>
        $"starting message was recieved from client: {FormatAddress(from)}";

    public static string FormatFileName(string name) => $"File name is: {LineSanitizer.Sanitize(name)}";

    public static string FormatTotalSize(long size) =>
        string.Create(CultureInfo.InvariantCulture, $" Total size is: {size}");

    public static string FormatProgress(long received, long size) =>
        string.Create(CultureInfo.InvariantCulture, $"Size of the data sent until now: {received}, file_size = {size}");

    public static string FormatTimedOut(PeerEndPoint from) =>
        $"Client was inactive for 3s, the session will be deleted {FormatAddress(from)}";

    private static string FormatAddress(PeerEndPoint peer) =>
        string.Create(CultureInfo.InvariantCulture, $"('{peer.FormatAddress()}', {peer.Port})");
}
