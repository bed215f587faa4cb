using System.CommandLine;
using System.Globalization;
using System.Net;
using Ordo.CommandLine;
using Ordo.Transfer.Relay;

namespace Ordo.Transfer.Commands;

/// <summary>
/// <c>ordo transfer relay PORT HOST:PORT</c>: a bad network between a client and a server, to try what they do in one.
/// </summary>
internal static class RelayCommand
{
    private const double PercentScale = 100;

    public static CliCommand Create()
    {
        var port = CliOptions.PortArgument("Where to listen, on this machine only.");
        var server = CliOptions.AddressArgument("server", "Where datagrams go on to; any server that speaks UDP.");
        var loss = CreatePercentOption("--loss", "How many of 100 datagrams are lost, each way. Default 0.");
        var reorder = CreatePercentOption(
            "--reorder",
            "How many of 100 are held back by 5 ms, so that later ones overtake them. Default 0."
        );
        var roundTrip = CliOptions.IntegerOption(
            "--rtt",
            "The round trip it adds, in milliseconds. Default 0.",
            0,
            60_000
        );
        var rate = CliOptions.IntegerOption(
            "--rate",
            "How many bytes a second pass each way; more wait 100 ms at most, and are lost then. Default: no limit.",
            1_000,
            long.MaxValue
        );
        var command = new CliCommand(
            "relay",
            "Passes datagrams on and does to them what a bad network does: loses, delays and reorders. For trying a transfer, also of other programs, until Ctrl-C.",
            "ordo transfer relay 7601 127.0.0.1:7600 --loss 5 --rtt 20",
            "ordo transfer relay 7601 127.0.0.1:7600 --rate 10000000 --reorder 2"
        )
        {
            port,
            server,
            loss,
            reorder,
            roundTrip,
            rate,
        };
        command.SetAction(
            (parseResult, _) =>
                RunAsync(
                    new RelayOptions(
                        new IPEndPoint(IPAddress.Loopback, parseResult.GetRequiredValue(port)),
                        SocketHelpers.ResolveEndPoint(parseResult.GetRequiredValue(server))
                    )
                    {
                        LossProbability = parseResult.GetValue(loss) / PercentScale,
                        ReorderProbability = parseResult.GetValue(reorder) / PercentScale,
                        OneWayDelay = TimeSpan.FromMilliseconds((parseResult.GetValue(roundTrip) ?? 0) / 2.0),
                        RateLimitBytesPerSecond = parseResult.GetValue(rate) ?? 0,
                    }
                )
        );
        return command;
    }

    private static async Task<int> RunAsync(RelayOptions options)
    {
        if (options.ListenEndPoint.Equals(options.ServerEndPoint))
        {
            throw new CommandException(
                $"the relay at {options.ListenEndPoint} would send to itself: name the server's port.",
                CommandException.UsageExitCode
            );
        }

        using var relay = SocketHelpers.OpenListener(() => new LossyUdpRelay(options), options.ListenEndPoint);
        using var signals = new ShutdownSignals(relay.Stop);
        StandardError.WriteLine($"datagrams to {relay.LocalEndPoint} go to {options.ServerEndPoint}; Ctrl-C ends it.");
        await Task.Run(relay.Run);
        StandardError.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"{relay.ForwardedCount} datagrams passed, {relay.DroppedCount} did not."
            )
        );
        return 0;
    }

    private static Option<double> CreatePercentOption(string name, string description) =>
        new(name)
        {
            Description = $"{description} [0 to 100]",
            HelpName = "PERCENT",
            CustomParser = result =>
            {
                var text = result.Tokens[0].Value;
                if (
                    double.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var percent)
                    && percent <= PercentScale
                )
                {
                    return percent;
                }

                result.AddError($"{name} must be 0 to 100, not '{text}'");
                return 0;
            },
        };
}
