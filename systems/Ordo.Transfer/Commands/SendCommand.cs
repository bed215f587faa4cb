using System.CommandLine;
using System.Net;
using System.Net.Sockets;
using Ordo.CommandLine;
using Ordo.Transfer.Keys;
using Ordo.Transfer.Sending;
using Ordo.Transfer.Sending.Fast;
using Ordo.Transfer.Udp;

namespace Ordo.Transfer.Commands;

/// <summary><c>ordo transfer send HOST:PORT FILE [NAME]</c>: sends files and folders.</summary>
internal static class SendCommand
{
    public static CliCommand Create()
    {
        var server = CliOptions.AddressArgument("server", "Who gets the file.");
        var paths = new Argument<string[]>("file")
        {
            Description =
                "The file, and what to call it there; without a NAME it keeps its own. With --all every word is a file or a folder. Of a folder its files are sent; links, pipes and devices in it are left out.",
            HelpName = "FILE [NAME]",
            Arity = ArgumentArity.OneOrMore,
        };
        var all = new Option<bool>("--all", "-a")
        {
            Description = "Send every file and folder that is named, each under its own name.",
        };
        var stopAndWait = new Option<bool>("--classic")
        {
            Description = "Speak only the classic protocol, with a receiver of Ordo too.",
        };
        var keyFile = KeyFileOption.Create();
        var timeout = CliOptions.SecondsOption(
            "--timeout",
            "How long to wait for a receiver that says nothing, in the fast mode. Default 30.",
            0.5,
            86_400
        );
        var json = CliOptions.JsonOption();
        var command = new CliCommand(
            "send",
            "Sends a file over UDP to 'ordo transfer receive', or to a server of the classic protocol. It ends with exit code 0 when the other side has all of it.",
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
                    "the classic protocol has no keys: leave out --classic or --key-file.",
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
