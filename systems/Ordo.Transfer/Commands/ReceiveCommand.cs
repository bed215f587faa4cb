using System.CommandLine;
using System.Net;
using Ordo.CommandLine;
using Ordo.Primitives;
using Ordo.Systems;
using Ordo.Transfer.Core.StopAndWait;
using Ordo.Transfer.Keys;
using Ordo.Transfer.Receiving;
using Ordo.Transfer.Receiving.Fast;
using Ordo.Transfer.Storage;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Commands;

/// <summary>Implements <c>ordo transfer receive PORT</c>.</summary>
internal static class ReceiveCommand
{
    private const string DefaultHost = "127.0.0.1";

    /// <summary>
    /// The highest limit on concurrent senders that the user can set. Each stop-and-wait session keeps a file open, and
    /// a process is often limited to a few thousand open files.
    /// </summary>
    private const int MaxSessionsUpperBound = 4096;

    /// <summary>
    /// How output lines are queued when the command prints JSON. A program that reads the output needs every line, so
    /// the queue of lines is large and is given time to drain during shutdown.
    /// </summary>
    private static readonly LinePrinterOptions JsonPrinterOptions = new()
    {
        MaxQueuedLines = 65_536,
        DropNewest = true,
        FormatDropNotice = JsonReceiverReporter.FormatDroppedLinesNotice,
        FlushOnDisposeTimeout = TimeSpan.FromSeconds(5),
    };

    /// <summary>
    /// The printer settings for text output. Text is only informational, so the oldest lines are dropped if the output
    /// is not read fast enough.
    /// </summary>
    private static readonly LinePrinterOptions TextPrinterOptions = new()
    {
        FormatDropNotice = TextReceiverReporter.FormatDroppedLinesNotice,
    };

    public static CliCommand Create()
    {
        var port = CliOptions.PortArgument("The UDP port to listen on.");
        var directory = new Option<string>("--dir")
        {
            Description = "The directory for received files, created if necessary. Default: the working directory.",
            HelpName = "DIR",
            DefaultValueFactory = _ => ".",
        };
        var host = new Option<string>("--host")
        {
            Description = $"The address to listen on. Use 0.0.0.0 for all IPv4 interfaces. Default: {DefaultHost}.",
            HelpName = "ADDRESS",
            DefaultValueFactory = _ => DefaultHost,
        };
        var overwrite = new Option<bool>("--overwrite")
        {
            Description =
                "Replace existing files. By default, "
                + "a file whose name is taken is stored as NAME.1, NAME.2 and so on.",
        };
        var hidden = new Option<bool>("--allow-hidden")
        {
            Description =
                "Accept file and directory names that begin with a dot, such as .bashrc or .ssh/authorized_keys.",
        };
        var maxSize = CliOptions.IntegerOption(
            "--max-size",
            "The maximum file size in bytes. Default: limited only by free disk space.",
            0,
            long.MaxValue
        );
        var maxSessions = CliOptions.IntegerOption(
            "--max-sessions",
            "The maximum number of concurrent senders. Senders that use the default protocol (fast mode) "
                + "have priority over those that use --classic. To limit memory use, at most "
                + $"{new FastReceiverOptions().MaxSessionsByMemory} senders can use fast mode at once, even if "
                + $"this option is higher. Default: {StopAndWaitReceiverOptions.DefaultMaxSessions}.",
            1,
            MaxSessionsUpperBound
        );
        var fsync = new Option<bool>("--fsync") { Description = "Flush each file to disk before acknowledging it." };
        var stopAndWait = new Option<bool>("--classic")
        {
            Description =
                "Use only the slower stop-and-wait protocol, even if the sender supports the default "
                + "sliding-window protocol (fast mode).",
        };
        var keyFile = KeyFileOption.Create();
        var json = CliOptions.JsonOption();
        var command = new CliCommand(
            "receive",
            "Receives files over UDP until you press Ctrl-C. The sender can be 'ordo transfer send' or "
                + "another client that implements Ordo's stop-and-wait protocol (see --classic). A file appears in "
                + "the destination directory only after its transfer is complete.",
            "ordo transfer receive 7600",
            "ordo transfer receive 7600 --host 0.0.0.0 --dir inbox --max-size 1000000000",
            "ordo transfer receive 7600 --dir inbox --json"
        )
        {
            port,
            directory,
            host,
            overwrite,
            hidden,
            maxSize,
            maxSessions,
            fsync,
            stopAndWait,
            keyFile,
            json,
        };
        command.SetAction(
            (parseResult, _) =>
            {
                if (parseResult.GetRequiredValue(directory).Length == 0)
                {
                    throw new CommandException("--dir must not be empty.", CommandException.UsageExitCode);
                }

                var local = ParseEndPoint(parseResult.GetRequiredValue(host), parseResult.GetRequiredValue(port));
                var key = parseResult.GetValue(keyFile) is { } file ? PreSharedKey.LoadFromFile(file) : null;
                if (key is not null && parseResult.GetValue(stopAndWait))
                {
                    throw new CommandException(
                        "--classic selects the stop-and-wait protocol, which does not support encryption. "
                            + "Remove --classic or --key-file.",
                        CommandException.UsageExitCode
                    );
                }

                var sessionLimit = (int)(
                    parseResult.GetValue(maxSessions) ?? StopAndWaitReceiverOptions.DefaultMaxSessions
                );
                var inboxOptions = new InboxOptions(parseResult.GetRequiredValue(directory))
                {
                    Overwrite = parseResult.GetValue(overwrite),
                    AllowHiddenFiles = parseResult.GetValue(hidden),
                    MaxFileSize = parseResult.GetValue(maxSize) ?? long.MaxValue,
                    Fsync = parseResult.GetValue(fsync),
                };
                var options = new StopAndWaitReceiverOptions
                {
                    MaxSessions = sessionLimit,
                    SupportsFastMode = !parseResult.GetValue(stopAndWait),
                    RequiresEncryptionKey = key is not null,
                };
                return RunAsync(
                    local,
                    inboxOptions,
                    options,
                    new FastReceiverOptions { EncryptionKey = key, MaxSessions = sessionLimit },
                    parseResult.GetValue(json)
                );
            }
        );
        return command;
    }

    private static async Task<int> RunAsync(
        IPEndPoint local,
        InboxOptions inboxOptions,
        StopAndWaitReceiverOptions options,
        FastReceiverOptions fastOptions,
        bool json
    )
    {
        await using var output = new LinePrinter(Console.Out, json ? JsonPrinterOptions : TextPrinterOptions);
        await using var errors = new LinePrinter(Console.Error, TextPrinterOptions);
        Action<string> warn = line => errors.EnqueueLine($"ordo: {LineSanitizer.Sanitize(line)}");
        IReceiverReporter reporter = json
            ? new JsonReceiverReporter(output.EnqueueLine, warn)
            : new TextReceiverReporter(output.EnqueueLine, warn);
        var inbox = OpenInbox(inboxOptions);
        using var port = SocketHelpers.OpenListener(() => UdpSocket.Open(local), local);
        using var receiver = new FileReceiver(
            port,
            inbox,
            reporter,
            options,
            options.SupportsFastMode ? new FastReceiver(port, inbox, reporter, fastOptions) : null
        );
        using var signals = new ShutdownSignals(receiver.Stop);
        warn($"Listening on {port.LocalEndPoint} and storing files in '{inbox.Directory}'. Press Ctrl-C to stop.");
        await Task.Run(receiver.Run);
        return 0;
    }

    private static Inbox OpenInbox(InboxOptions inboxOptions)
    {
        try
        {
            return Inbox.OpenAndRemoveStaleFiles(inboxOptions);
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            throw new CommandException(
                $"Cannot create or open the directory '{inboxOptions.Directory}': {exception.Message}"
            );
        }
    }

    private static IPEndPoint ParseEndPoint(string host, int port)
    {
        var text = host == "localhost" ? DefaultHost : host.TrimStart('[').TrimEnd(']');
        return IPAddress.TryParse(text, out var address)
            ? new IPEndPoint(address, port)
            : throw new CommandException(
                $"--host must be an IP address of this machine, such as {DefaultHost}, not '{host}'.",
                CommandException.UsageExitCode
            );
    }
}
