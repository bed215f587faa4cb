using System.Text.Json;
using Ordo.Transfer.Core;
using Ordo.Transfer.Core.StopAndWait;
using Ordo.Transfer.Receiving;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Tests.Receiving;

/// <summary>
/// What a receiver prints: the lines of the published server for classic files, one for each file of the fast mode, one
/// of JSON for each file that is stored or given up.
/// </summary>
public sealed class ReceiverReporterTests
{
    private static readonly Peer Client = new(0x7F00_0001, 5000);

    private readonly List<string> _output = [];
    private readonly List<string> _errors = [];

    [Fact]
    public void Stop_and_wait_transfer_prints_the_specified_lines_in_one_write_per_event()
    {
        var reporter = new TextReceiverReporter(_output.Add, _errors.Add);
        var start = new StopAndWaitStartMessage(0, "a", 5, SupportsFastMode: false);
        reporter.OnReady();
        reporter.OnStopAndWaitSessionEvent(StopAndWaitSessionEvent.Started, Client, start, 0);
        reporter.OnStopAndWaitSessionEvent(StopAndWaitSessionEvent.Progress, Client, start, 5);
        reporter.OnFileStored(Client, "a", "a", 5, isFastMode: false);
        reporter.OnFileStored(Client, "a", "a.1", 5, isFastMode: false);
        string[] expected =
        [
            "Server is ready to recieve messages",
            JoinLines(
                $"starting message was recieved from client: ('{ClientAddress}', 5000)",
                "File name is: a",
                " Total size is: 5"
            ),
            "Size of the data sent until now: 5, file_size = 5",
            "File download complete=========================================================",
            JoinLines(
                "File download complete=========================================================",
                "'a' is there already: the new file is 'a.1'."
            ),
        ];
        Assert.Equal(expected, _output);
        Assert.Empty(_errors);
    }

    [Fact]
    public void Fast_mode_file_prints_one_line_with_name_size_and_sender()
    {
        var reporter = new TextReceiverReporter(_output.Add, _errors.Add);
        reporter.OnFileStored(Client, "x/a", "x/a", 5, isFastMode: true);
        reporter.OnFileStored(Client, "a\u001b[2J", "a\u001b[2J.1", 5, isFastMode: true);
        Assert.Equal($"'x/a' is received: 5 bytes from {ClientAddress}:5000.", _output[0]);
        Assert.Equal(2, _output.Count);
        Assert.EndsWith(" already.", _output[1], StringComparison.Ordinal);
        Assert.DoesNotContain('\u001b', _output[1]);
    }

    [Fact]
    public void Every_failed_file_prints_one_json_line()
    {
        var reporter = new JsonReceiverReporter(_output.Add, _errors.Add);
        foreach (var kind in Enum.GetValues<FileFailureKind>())
        {
            reporter.OnFileFailed(kind, Client, "a", 5, "so it is");
        }

        reporter.OnStopAndWaitSessionEvent(
            StopAndWaitSessionEvent.TimedOut,
            Client,
            new StopAndWaitStartMessage(0, "b", 5, SupportsFastMode: false),
            3
        );
        Assert.Equal(
            ["rejected", "failed", "digest-mismatch", "interrupted", "interrupted"],
            _output.Select(GetEventName)
        );
        Assert.Equal(
            $$"""{"event":"rejected","name":"a","size":5,"from":"{{ClientAddress}}:5000","reason":"so it is"}""",
            _output[0]
        );
        Assert.Equal(3, _errors.Count); // Of senders that have gone the session tells.
    }

    [Fact]
    public void Drop_notice_states_the_number_of_dropped_lines()
    {
        Assert.Equal("""{"event":"lines-dropped","lines":7}""", JsonReceiverReporter.FormatDroppedLinesNotice(7));
        Assert.Contains("7 lines", TextReceiverReporter.FormatDroppedLinesNotice(7), StringComparison.Ordinal);
    }

    private static string ClientAddress => Client.FormatAddress();

    private static string JoinLines(params string[] lines) => string.Join(Environment.NewLine, lines);

    private static string? GetEventName(string line)
    {
        using var json = JsonDocument.Parse(line);
        return json.RootElement.GetProperty("event").GetString();
    }
}
