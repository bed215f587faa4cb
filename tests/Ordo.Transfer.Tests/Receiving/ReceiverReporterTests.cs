using System.Text.Json;
using Ordo.Transfer.Core;
using Ordo.Transfer.Core.StopAndWait;
using Ordo.Transfer.Receiving;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Tests.Receiving;

/// <summary>Tests the receiver's text and JSON output.</summary>
public sealed class ReceiverReporterTests
{
    private static readonly PeerEndPoint SenderPeer = new(0x7F00_0001, 5000);

    private readonly List<string> _outputLines = [];
    private readonly List<string> _errorLines = [];

    [Fact]
    public void Stop_and_wait_transfer_prints_the_specified_lines_in_one_write_per_event()
    {
        var reporter = new TextReceiverReporter(_outputLines.Add, _errorLines.Add);
        var start = new StopAndWaitStartMessage(0, "a", 5, SupportsFastMode: false);
        reporter.OnReady();
        reporter.OnStopAndWaitSessionEvent(StopAndWaitSessionEvent.Started, SenderPeer, start, 0);
        reporter.OnStopAndWaitSessionEvent(StopAndWaitSessionEvent.Progress, SenderPeer, start, 5);
        reporter.OnFileStored(SenderPeer, "a", "a", 5, isFastMode: false);
        reporter.OnFileStored(SenderPeer, "a", "a.1", 5, isFastMode: false);
        string[] expected =
        [
            "Server is ready to recieve messages",
            JoinLines(
                $"starting message was recieved from client: ('{SenderIpAddress}', 5000)",
                "File name is: a",
                " Total size is: 5"
            ),
            "Size of the data sent until now: 5, file_size = 5",
            "File download complete=========================================================",
            JoinLines(
                "File download complete=========================================================",
                "Stored the file as 'a.1' because 'a' already exists."
            ),
        ];
        Assert.Equal(expected, _outputLines);
        Assert.Empty(_errorLines);
    }

    [Fact]
    public void Fast_mode_file_prints_one_line_with_name_size_and_sender()
    {
        var reporter = new TextReceiverReporter(_outputLines.Add, _errorLines.Add);
        reporter.OnFileStored(SenderPeer, "x/a", "x/a", 5, isFastMode: true);
        reporter.OnFileStored(SenderPeer, "a\u001b[2J", "a\u001b[2J.1", 5, isFastMode: true);
        Assert.Equal($"Received 'x/a' (5 bytes) from {SenderIpAddress}:5000.", _outputLines[0]);
        Assert.Equal(2, _outputLines.Count);
        Assert.EndsWith(" already exists.", _outputLines[1], StringComparison.Ordinal);
        Assert.DoesNotContain('\u001b', _outputLines[1]);
    }

    [Fact]
    public void Every_failed_file_prints_one_json_line()
    {
        var reporter = new JsonReceiverReporter(_outputLines.Add, _errorLines.Add);
        foreach (var kind in Enum.GetValues<FileFailureKind>())
        {
            reporter.OnFileFailed(kind, SenderPeer, "a", 5, "so it is");
        }

        reporter.OnStopAndWaitSessionEvent(
            StopAndWaitSessionEvent.TimedOut,
            SenderPeer,
            new StopAndWaitStartMessage(0, "b", 5, SupportsFastMode: false),
            3
        );
        Assert.Equal(
            ["rejected", "failed", "digest-mismatch", "interrupted", "interrupted"],
            _outputLines.Select(GetJsonEventName)
        );
        Assert.Equal(
            $$"""{"event":"rejected","name":"a","size":5,"from":"{{SenderIpAddress}}:5000","reason":"so it is"}""",
            _outputLines[0]
        );
        Assert.Equal(3, _errorLines.Count); // The two "interrupted" events write no error line.
    }

    [Fact]
    public void Drop_notice_states_the_number_of_dropped_lines()
    {
        Assert.Equal("""{"event":"lines-dropped","lines":7}""", JsonReceiverReporter.FormatDroppedLinesNotice(7));
        Assert.Contains("7 output lines", TextReceiverReporter.FormatDroppedLinesNotice(7), StringComparison.Ordinal);
    }

    private static string SenderIpAddress => SenderPeer.FormatAddress();

    private static string JoinLines(params string[] lines) => string.Join(Environment.NewLine, lines);

    private static string? GetJsonEventName(string line)
    {
        using var json = JsonDocument.Parse(line);
        return json.RootElement.GetProperty("event").GetString();
    }
}
