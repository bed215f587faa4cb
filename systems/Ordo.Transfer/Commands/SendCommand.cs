using System.CommandLine;
using System.Net;
using System.Net.Sockets;
using Ordo.CommandLine;
using Ordo.Transfer.Keys;
using Ordo.Transfer.Sending;
using Ordo.Transfer.Sending.Fast;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Commands;

/// <summary>Implements <c>ordo transfer send HOST:PORT FILE [NAME]</c>.</summary>
internal static class SendCommand
{
    public static CliCommand Create()
    {
        var server = CliOptions.AddressArgument("server", "The address of the receiver.");
        var paths = new Argument<string[]>("file")
        {
            Description =
                "The file or directory to send, and optionally its name on the receiver. With --all, every argument "
                + "is a path to send. Links, pipes and devices inside a directory are skipped.",
            HelpName = "FILE [NAME]",
            Arity = ArgumentArity.OneOrMore,
        };
        var all = new Option<bool>("--all", "-a")
        {
            Description =
                "Treat every argument after the receiver's address as a file or directory to send. Each "
                + "one keeps its name on the receiver.",
        };
        var stopAndWait = new Option<bool>("--classic")
        {
            Description =
                "Use only the slower stop-and-wait protocol, even if the receiver supports the default "
                + "sliding-window protocol (fast mode).",
        };
        var keyFile = KeyFileOption.Create();
        var timeout = CliOptions.SecondsOption(
            "--timeout",
            "The number of seconds to wait for an unresponsive receiver before giving up. This applies "
                + "only to the default protocol (fast mode), not to --classic. Default: 30.",
            0.5,
            86_400
        );
        var json = CliOptions.JsonOption();
        var command = new CliCommand(
            "send",
            "Sends files over UDP to 'ordo transfer receive', or to another server that implements Ordo's "
                + "stop-and-wait protocol (see --classic). Exits with code 0 if every file was delivered.",
            "ordo transfer send 127.0.0.1:7600 photo.jpg",
            "ordo transfer send 127.0.0.1:7600 photo.jpg holiday.jpg",
            "ordo transfer send 127.0.0.1:7600 photo.jpg --key-file secret.key",
            "ordo transfer send 127.0.0.1:7600 --all photo.jpg notes.txt music/"
        )
        {
            server,
            paths,
            all,
            stopAndWait,
            keyFile,
            timeout,
            json,
        };
        command.SetAction(parseResult =>
        {
            var target = parseResult.GetRequiredValue(server);
            var items = SendItemCollector.FromArguments(parseResult.GetRequiredValue(paths), parseResult.GetValue(all));
            using var stop = new ShutdownSignals();
            var key = parseResult.GetValue(keyFile) is { } file ? PreSharedKey.LoadFromFile(file) : null;
            if (key is not null && parseResult.GetValue(stopAndWait))
            {
                throw new CommandException(
                    "--classic selects the stop-and-wait protocol, which does not support encryption. Remove "
                        + "--classic or --key-file.",
                    CommandException.UsageExitCode
                );
            }

            var options = new FastSendOptions(target.ToString())
            {
                EncryptionKey = key,
                ReceiverSilenceTimeout = parseResult.GetValue(timeout) ?? FastSendOptions.DefaultReceiverSilenceTimeout,
            };
            return Run(
                target,
                items,
                parseResult.GetValue(stopAndWait),
                options,
                parseResult.GetValue(json),
                stop.ShutdownToken
            );
        });
        return command;
    }

    private static int Run(
        HostAndPort target,
        IReadOnlyList<SendItem> items,
        bool stopAndWait,
        FastSendOptions options,
        bool json,
        CancellationToken stop
    )
    {
        var server = SocketHelpers.ResolveEndPoint(target);
        using var port = UdpSocket.Open(
            new IPEndPoint(server.AddressFamily == AddressFamily.InterNetwork ? IPAddress.Any : IPAddress.IPv6Any, 0)
        );
        using var console = new SenderConsole(showStopAndWaitOutput: !json);
        using var wakeRegistration = stop.Register(port.InterruptWait);
        var sender = new FileSender(port, server.ToPeerEndPoint(), target, console, json);
        sender.Run(items, stopAndWait, options, stop);
        return 0;
    }
}
