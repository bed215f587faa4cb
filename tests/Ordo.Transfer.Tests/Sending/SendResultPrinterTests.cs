using Ordo.CommandLine;
using Ordo.Transfer.Core.Records;
using Ordo.Transfer.Sending;
using Ordo.Transfer.Sending.Fast;

namespace Ordo.Transfer.Tests.Sending;

public sealed class SendResultPrinterTests : IDisposable
{
    private static readonly SendItem[] SampleSendItems = [new("here/a", "a"), new("here/b", "b"), new("here/c", "c")];

    private readonly StringWriter _output = new();
    private readonly SenderConsole _console;
    private readonly FileSendStatusTracker _sendResults = new(SampleSendItems);

    public SendResultPrinterTests() => _console = new SenderConsole(showStopAndWaitOutput: false, _output);

    public void Dispose()
    {
        _console.Dispose();
        _output.Dispose();
    }

    [Fact]
    public void Reports_only_stored_files_when_a_session_is_interrupted()
    {
        _sendResults.HandleReply(new FileReply(FileReplyKind.Stored, 0));
        _sendResults.HandleReply(new FileReply(FileReplyKind.Stored, 2, NameSuffixOrReason: ".1"));
        var report = CreateAndPrintReport(json: false);
        Assert.Equal(["'here/a' is stored as 'a'.", "'here/c' is stored as 'c.1'."], GetOutputLines());
        report.ReportErrorsAndThrowIfAny();
    }

    [Fact]
    public void Reports_the_offered_size_even_if_the_file_no_longer_exists()
    {
        _sendResults.SetFileSize(1, 42);
        _sendResults.HandleReply(new FileReply(FileReplyKind.Stored, 1));
        CreateAndPrintReport(json: true);
        Assert.StartsWith(
            "{\"file\":\"here/b\",\"name\":\"b\",\"size\":42,",
            Assert.Single(GetOutputLines()),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Final_error_report_throws_the_last_error()
    {
        _sendResults.HandleReply(new FileReply(FileReplyKind.Rejected, 0, NameSuffixOrReason: "too large"));
        _sendResults.HandleReply(new FileReply(FileReplyKind.Stored, 1));
        _sendResults.HandleReply(new FileReply(FileReplyKind.SessionEnded, 0));
        var report = CreateAndPrintReport(json: false);
        Assert.Equal("'here/b' is stored as 'b'.", Assert.Single(GetOutputLines()));
        Assert.Contains(
            "'here/c'",
            Assert.Throws<CommandException>(report.ReportErrorsAndThrowIfAny).Message,
            StringComparison.Ordinal
        );
    }

    private SendResultPrinter CreateAndPrintReport(bool json)
    {
        var report = new SendResultPrinter(_console, json);
        report.ReportFastModeResults(SampleSendItems, _sendResults, MonotonicClock.Now);
        return report;
    }

    private string[] GetOutputLines() =>
        _output.ToString().Split(Environment.NewLine, StringSplitOptions.RemoveEmptyEntries);
}
