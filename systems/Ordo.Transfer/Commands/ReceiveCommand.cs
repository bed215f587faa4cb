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

/// <summary><c>ordo transfer receive PORT</c>: takes files from many senders at once.</summary>
internal static class ReceiveCommand
{
    private const string DefaultHost = "127.0.0.1";

    /// <summary>
    /// Senders at most: each classic one has an open file, and a process may mostly have some thousand.
    /// </summary>
    private const int MaxSessionsUpperBound = 4096;

    /// <summary>
    /// For a program that wants every line of JSON: they wait for it, in some ten MB, and at the end for five seconds.
    /// </summary>
    private static readonly LinePrinterOptions JsonPrinterOptions = new()
    {
        MaxQueuedLines = 65_536,
        DropNewest = true,
        FormatDropNotice = JsonReceiverReporter.FormatDroppedLinesNotice,
        FlushOnDisposeTimeout = TimeSpan.FromSeconds(5),
    };

    /// <summary>The others are for looking at: of those that nobody reads in time the latest are kept.</summary>
    private static readonly LinePrinterOptions TextPrinterOptions = new()
    {
        FormatDropNotice = TextReceiverReporter.FormatDroppedLinesNotice,
    };

    public static CliCommand Create()
    {
        var port = CliOptions.PortArgument("Where to listen.");
        var directory = new Option<string>("--dir")
        {
            Description = "Where files go; it is created when it is missing. Default: the working directory.",
            HelpName = "DIR",
            DefaultValueFactory = _ => ".",
        };
        var host = new Option<string>("--host")
        {
            Description = $"The address to listen on; 0.0.0.0 is every one of IPv4. Default {DefaultHost}.",
            HelpName = "ADDRESS",
            DefaultValueFactory = _ => DefaultHost,
        };
        var overwrite = new Option<bool>("--overwrite")
        {
            Description =
                "Let a file take the place of one that bears its name; without it the new one becomes NAME.1, NAME.2, …",
        };
        var hidden = new Option<bool>("--allow-hidden")
        {
            Description =
                "Take names with a part that begins with a dot, such as .bashrc or .ssh/authorized_keys; without it they are refused.",
        };
        var maxSize = CliOptions.IntegerOption(
            "--max-size",
            "The largest file that is taken, in bytes. Default: what the disk has room for.",
            0,
            long.MaxValue
        );
        var maxSessions = CliOptions.IntegerOption(
            "--max-sessions",
            $"How many senders are served at a time; classic ones have the room that those of the fast mode leave, for whom there is memory for {new FastReceiverOptions().MaxSessionsByMemory}. Default {StopAndWaitReceiverOptions.DefaultMaxSessions}.",
            1,
            MaxSessionsUpperBound
        );
        var fsync = new Option<bool>("--fsync") { Description = "Acknowledge a file once it is on the disk itself." };
        var stopAndWait = new Option<bool>("--classic")
        {
            Description = "Speak only the classic protocol, with other receivers of Ordo too.",
        };
        var keyFile = KeyFileOption.Create();
        var json = CliOptions.JsonOption();
        var command = new CliCommand(
            "receive",
            "Receives files over UDP from 'ordo transfer send' and from clients of the classic protocol, until Ctrl-C. A file appears in the directory once it is whole.",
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
                    throw new CommandException("--dir must name a folder, not ''.", CommandException.UsageExitCode);
                }

                var local = ParseEndPoint(parseResult.GetRequiredValue(host), parseResult.GetRequiredValue(port));
                var key = parseResult.GetValue(keyFile) is { } file ? PreSharedKey.LoadFromFile(file) : null;
                if (key is not null && parseResult.GetValue(stopAndWait))
                {
                    throw new CommandException(
                        "the classic protocol has no keys: leave out --classic or --key-file.",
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
        warn($"files from {port.LocalEndPoint} go to '{inbox.Directory}'; Ctrl-C ends it.");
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
                $"there can be no directory '{inboxOptions.Directory}' for files: {exception.Message}"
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
