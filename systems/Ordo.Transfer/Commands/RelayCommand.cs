using System.CommandLine;
using System.Globalization;
using System.Net;
using Ordo.CommandLine;
using Ordo.Transfer.Relay;

namespace Ordo.Transfer.Commands;

/// <summary>Implements <c>ordo transfer relay PORT HOST:PORT</c>, which simulates an unreliable network.</summary>
internal static class RelayCommand
{
    private const double PercentScale = 100;

    public static CliCommand Create()
    {
        var port = CliOptions.PortArgument("The UDP port to listen on. The relay uses only the loopback address.");
        var server = CliOptions.AddressArgument("server", "The UDP server to forward datagrams to.");
        var loss = CreatePercentOption("--loss", "The percentage of datagrams to drop in each direction. Default: 0.");
        var reorder = CreatePercentOption(
            "--reorder",
            "The percentage of datagrams to delay by 5 ms, so that they arrive out of order. Default: 0."
        );
        var roundTrip = CliOptions.IntegerOption(
            "--rtt",
            "The round-trip time to add, in milliseconds. Default: 0.",
            0,
            60_000
        );
        var rate = CliOptions.IntegerOption(
            "--rate",
            "The rate limit in bytes per second for each direction. Datagrams over the limit are queued, or "
                + "dropped if they would wait more than 100 ms. Default: no limit.",
            1_000,
            long.MaxValue
        );
        var command = new CliCommand(
            "relay",
            "Runs a UDP proxy that drops, delays and reorders datagrams until you press Ctrl-C. "
                + "Use it to test any UDP program on an unreliable network.",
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
                $"The relay at {options.ListenEndPoint} would send to itself. "
                    + "Choose a listening port that differs from the server's port.",
                CommandException.UsageExitCode
            );
        }

        using var relay = SocketHelpers.OpenListener(() => new LossyUdpRelay(options), options.ListenEndPoint);
        using var signals = new ShutdownSignals(relay.Stop);
        StandardError.WriteLine($"Forwarding {relay.LocalEndPoint} to {options.ServerEndPoint}. Press Ctrl-C to stop.");
        await Task.Run(relay.Run);
        StandardError.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"Forwarded {relay.ForwardedCount} datagrams and dropped {relay.DroppedCount}."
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

                result.AddError($"{name} must be a percentage from 0 to 100, not '{text}'");
                return 0;
            },
        };
}
