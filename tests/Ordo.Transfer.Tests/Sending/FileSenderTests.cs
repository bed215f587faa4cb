using System.Net;
using Ordo.CommandLine;
using Ordo.Transfer.Sending;
using Ordo.Transfer.Sending.Fast;
using Ordo.Transfer.Storage;
using Ordo.Transfer.Tests.EndToEnd;
using Ordo.Transfer.Tests.Fast;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Tests.Sending;

/// <summary>Tests sending several files when some of them fail, in both stop-and-wait mode and fast mode.</summary>
[Kind(TestKind.RealTime)]
public sealed class FileSenderTests : IDisposable
{
    private readonly TransferDirectories _directories = new();
    private readonly StringWriter _output = new();

    public void Dispose()
    {
        _directories.Dispose();
        _output.Dispose();
    }

    [Fact]
    public void Unreadable_first_file_does_not_prevent_fast_mode()
    {
        using var receiver = new FastReceiverFixture(_directories.DestinationDirectoryPath);
        Assert.Contains(
            "'missing'",
            RunSenderAndGetFailureMessage(
                receiver.LocalEndPoint,
                isStopAndWait: false,
                MissingFileItem,
                CreateRandomFileItem("a"),
                CreateRandomFileItem("b")
            ),
            StringComparison.Ordinal
        );
        Assert.Equal([FormatExpectedFileStoredLine("a"), FormatExpectedFileStoredLine("b")], GetOutputLines());
        _directories.AssertSameContent("b", "b");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Stop_and_wait_receiver_gets_all_readable_files(bool isStopAndWait)
    {
        using var receiver = new StopAndWaitReceiverFixture(new InboxOptions(_directories.DestinationDirectoryPath));
        Assert.Equal(
            "File not found: 'missing'.",
            RunSenderAndGetFailureMessage(
                receiver.LocalEndPoint,
                isStopAndWait,
                MissingFileItem,
                CreateRandomFileItem("a"),
                MissingFileItem with
                {
                    RemoteName = "too",
                },
                CreateRandomFileItem("b")
            )
        );
        _directories.AssertSameContent("a", "a");
        _directories.AssertSameContent("b", "b");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Canceled_sender_reports_how_many_files_were_stored(bool isStopAndWait)
    {
        using var receiver = new FastReceiverFixture(_directories.DestinationDirectoryPath);
        using var stop = new CancellationTokenSource();
        using var output = new CancelOnLineWriter(isStopAndWait ? "File transmitted successfuly" : "", stop);
        var large = new SendItem(_directories.CreateRandomSourceFile("large", 5_000_000), "large");
        var failure = Assert.Throws<CommandException>(() =>
            RunSender(receiver.LocalEndPoint, isStopAndWait, output, stop.Token, CreateRandomFileItem("a"), large)
        );
        Assert.Equal(
            $"Stopped after {(isStopAndWait ? 1 : 0)} of 2 files. Send the remaining files to continue.",
            failure.Message
        );
        Assert.Equal(CommandException.FailureExitCode, failure.ExitCode);
    }

    [Fact]
    public void Sends_nothing_if_no_file_is_readable()
    {
        using var receiver = new FastReceiverFixture(_directories.DestinationDirectoryPath);
        Assert.Equal(
            "File not found: 'missing'.",
            RunSenderAndGetFailureMessage(receiver.LocalEndPoint, isStopAndWait: false, MissingFileItem)
        );
        Assert.Empty(GetOutputLines());
    }

    [Fact]
    public void Rejects_duplicate_stop_and_wait_names_before_sending()
    {
        using var receiver = new StopAndWaitReceiverFixture(new InboxOptions(_directories.DestinationDirectoryPath));
        Assert.Contains(
            "2 files are named 'same'",
            RunSenderAndGetFailureMessage(
                receiver.LocalEndPoint,
                isStopAndWait: true,
                CreateRandomFileItem("other"),
                CreateRandomFileItem("x/same"),
                CreateRandomFileItem("y/same")
            ),
            StringComparison.Ordinal
        );
        Assert.Empty(Directory.GetFileSystemEntries(_directories.DestinationDirectoryPath));
    }

    [Fact]
    public void Stops_after_the_first_file_if_the_receiver_never_responds()
    {
        Assert.Contains(
            $"Failed to send '{CreateRandomFileItem("a").LocalPath}'",
            RunSenderAndGetFailureMessage(
                new IPEndPoint(IPAddress.Loopback, 9),
                isStopAndWait: true,
                CreateRandomFileItem("a"),
                CreateRandomFileItem("b")
            ),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Continues_after_a_stop_and_wait_receiver_rejects_a_file()
    {
        using var receiver = new StopAndWaitReceiverFixture(
            new InboxOptions(_directories.DestinationDirectoryPath) { MaxFileSize = 1_000 }
        );
        var large = new SendItem(_directories.CreateRandomSourceFile("large", 1_001), "large");
        Assert.Contains(
            $"Failed to send '{large.LocalPath}'",
            RunSenderAndGetFailureMessage(
                receiver.LocalEndPoint,
                isStopAndWait: true,
                CreateRandomFileItem("a"),
                large,
                CreateRandomFileItem("b")
            ),
            StringComparison.Ordinal
        );
        _directories.AssertSameContent("b", "b");
    }

    [Fact]
    public void Overlong_name_works_in_fast_mode_and_fails_in_stop_and_wait_mode()
    {
        var component = new string('n', 200);
        var item = CreateRandomFileItem("a") with { RemoteName = $"{component}/{component}/{component}" };
        using var receiver = new FastReceiverFixture(_directories.DestinationDirectoryPath);
        RunSender(receiver.LocalEndPoint, isStopAndWait: false, item);
        _directories.AssertSameContent("a", item.RemoteName);
        Assert.Contains(
            "too long for the stop-and-wait protocol",
            RunSenderAndGetFailureMessage(receiver.LocalEndPoint, isStopAndWait: true, item),
            StringComparison.Ordinal
        );
    }

    private static SendItem MissingFileItem { get; } = new("missing", "missing");

    private SendItem CreateRandomFileItem(string path)
    {
        var name = path[(path.IndexOf('/', StringComparison.Ordinal) + 1)..];
        return new SendItem(_directories.CreateRandomSourceFile(path, 500), name);
    }

    private string FormatExpectedFileStoredLine(string name) =>
        $"'{Path.Combine(_directories.SourceDirectoryPath, name)}' is stored as '{name}'.";

    private string[] GetOutputLines() =>
        _output.ToString().Split(Environment.NewLine, StringSplitOptions.RemoveEmptyEntries);

    private string RunSenderAndGetFailureMessage(IPEndPoint to, bool isStopAndWait, params SendItem[] items) =>
        Assert.ThrowsAny<CommandException>(() => RunSender(to, isStopAndWait, items)).Message;

    private void RunSender(IPEndPoint to, bool isStopAndWait, params SendItem[] items) =>
        RunSender(to, isStopAndWait, _output, TestContext.Current.CancellationToken, items);

    private static void RunSender(
        IPEndPoint to,
        bool isStopAndWait,
        TextWriter output,
        CancellationToken stop,
        params SendItem[] items
    )
    {
        using var port = UdpSocket.Open(new IPEndPoint(IPAddress.Loopback, 0));
        using var console = new SenderConsole(showStopAndWaitOutput: output is CancelOnLineWriter, output);
        var sender = new FileSender(
            port,
            to.ToPeerEndPoint(),
            new HostAndPort(to.Address.ToString(), to.Port),
            console,
            json: false
        );
        sender.Run(items, isStopAndWait, new FastSendOptions(to.ToString()), stop);
    }

    /// <summary>Cancels the sender when it prints a line with the given prefix.</summary>
    private sealed class CancelOnLineWriter(string linePrefix, CancellationTokenSource stop) : StringWriter
    {
        public override void WriteLine(string? value)
        {
            if (value!.StartsWith(linePrefix, StringComparison.Ordinal))
            {
                stop.Cancel();
            }
        }
    }
}
