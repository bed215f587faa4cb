using System.CommandLine;
using Ordo.Client;
using Ordo.CommandLine;
using Ordo.Hosting;
using Ordo.Systems;

namespace Ordo.Classics.Sequencer;

/// <summary><c>ordo classic sequencer</c>: ids for existing clients, delivered by every server (specs/s01).</summary>
internal static class SequencerCommand
{
    /// <summary>The ids as messages, which whoever wants to may read with <c>ordo topic read</c>.</summary>
    private const string Topic = "classic-sequencer";

    /// <summary>
    /// Ids that are kept for servers that are behind; one that is further behind joins where the others are.
    /// </summary>
    private static readonly TopicLimits Kept = new(MaxMessages: 100_000);

    private static readonly LinePrinterOptions Many = new() { MaxWaiting = 100_000 };

    /// <summary>
    /// How long a server process waits for the cluster. All servers start at once and compete for the cores, so the
    /// first request can take many seconds.
    /// </summary>
    private static readonly TimeSpan ServerTimeout = TimeSpan.FromMinutes(1);

    /// <summary>Builds the verb.</summary>
    public static Verb Create()
    {
        var config = new Option<string?>("--config")
        {
            Description =
                "Python-style lines: HOST, sequencer_port, start_port, process_count. Default 127.0.0.1, 6000, 7000, 48.",
            HelpName = "FILE",
        };
        var servers = VerbOptions.Number(
            "--servers",
            "How many servers deliver each id; before the configuration's process_count.",
            1,
            SequencerConfig.MaxServers
        );
        var cluster = new ClusterOptions("sequencer");
        var verb = new Verb(
            "sequencer",
            "Hands out the ids 1, 2, 3, … over TCP, one for each connection, when every server has delivered it. Ctrl-C ends it; it goes on above the last id.",
            "ordo classic sequencer",
            "ordo classic sequencer --config config.py --servers 5 --processes",
            "ordo classic sequencer client"
        )
        {
            config,
            servers,
            cluster.Data,
            cluster.Server,
            cluster.Processes,
            CreateServer(),
            CreateClient(),
        };
        verb.SetServer(
            async (parsed, stop) =>
            {
                var settings = parsed.GetValue(config) is { } path
                    ? SequencerConfig.Read(path)
                    : SequencerConfig.Default;
                settings = (settings with { Servers = (int)(parsed.GetValue(servers) ?? settings.Servers) }).Check();
                await using var printer = new LinePrinter(parsed.InvocationConfiguration.Output, Many);
                var api = parsed.GetValue(cluster.Server)
                    ?? new HostAndPort("127.0.0.1", parsed.GetValue(cluster.Processes) ? ServerPorts.FindFree() : 0);
                await using var order = await cluster.OpenAsync(parsed, stop, member => member.ApiPort = api.Port);
                var ids = order.Client.Topic(Topic);
                if (await ids.GetAsync(cancellationToken: stop) is null)
                {
                    await ids.CreateAsync(Kept, stop);
                }

                await using var delivering = parsed.GetValue(cluster.Processes)
                    ? await StartAsync(settings, api, printer, stop)
                    : await DeliveringServer.ListenAsync(ids, settings.ServerAddresses, printer.Print, stop);
                await order.RunAsync(
                    end =>
                        new IdSequencer(ids, [.. settings.ServerAddresses], printer.Print).RunAsync(
                            settings.Address,
                            end
                        ),
                    stop
                );
            }
        );
        return verb;
    }

    private static async Task<IAsyncDisposable> StartAsync(
        SequencerConfig config,
        HostAndPort api,
        LinePrinter printer,
        CancellationToken stop
    )
    {
        var servers = new ServerProcesses(
            config.ServerAddresses.Select(address =>
                (string[])[SystemVerb.Name, "sequencer", "server", $"{address}", $"{api}"]
            ),
            (_, line) => printer.Print(line)
        );
        try
        {
            await servers.StartedAsync(stop);
            return servers;
        }
        catch
        {
            await servers.DisposeAsync();
            throw;
        }
    }

    private static Verb CreateServer()
    {
        var address = new Argument<string>("address")
        {
            Description = "Where the sequencer expects it.",
            HelpName = "HOST:PORT",
        };
        var member = new Argument<string>("member")
        {
            Description = "A member of the cluster that keeps the ids.",
            HelpName = "HOST:PORT",
        };
        var verb = new Verb(
            "server",
            "Runs one of the servers, in a process of its own.",
            "ordo classic sequencer server 127.0.0.1:7003 127.0.0.1:7410"
        )
        {
            address,
            member,
        };
        verb.SetServer(
            async (parsed, stop) =>
            {
                await using var printer = new LinePrinter(parsed.InvocationConfiguration.Output, Many);
                await using var order = await SystemCluster.JoinAsync(
                    Read(parsed.GetRequiredValue(member)),
                    ServerTimeout,
                    stop
                );
                await using var server = await DeliveringServer.ListenAsync(
                    order.Client.Topic(Topic),
                    [ServerPorts.Resolve(Read(parsed.GetRequiredValue(address)))],
                    printer.Print,
                    stop
                );
                await Task.Delay(Timeout.InfiniteTimeSpan, stop);
            }
        );
        return verb;

        static HostAndPort Read(string text) =>
            HostAndPort.TryParse(text, out var read)
                ? read
                : throw new CommandException($"'{text}' is no HOST:PORT.", CommandException.Usage);
    }

    private static Verb CreateClient()
    {
        var sequencer = VerbOptions.AddressOption(
            "--sequencer",
            $"The sequencer's address. Default {SequencerConfig.Default.Address}."
        );
        var verb = new Verb(
            "client",
            "Asks for ids, one for each 'get'.",
            "ordo classic sequencer client",
            "ordo classic sequencer client --sequencer 127.0.0.1:6000"
        )
        {
            sequencer,
        };
        verb.SetAction(
            async (parsed, _) =>
            {
                var address = parsed.GetValue(sequencer)
                    ?? new HostAndPort($"{SequencerConfig.Default.Host}", SequencerConfig.Default.SequencerPort);
                await SequencerClient.RunAsync(address, StandardInput.Reader, parsed.InvocationConfiguration.Output);
                return 0;
            }
        );
        return verb;
    }
}
