using System.Buffers.Binary;
using System.Net;
using System.Runtime.InteropServices;
using System.Text;
using Ordo.Server.Options;
using Ordo.Server.Runtime;

namespace Ordo.Server.ZooKeeper;

/// <summary>Answers the monitoring commands (ZooKeeper Administrator's Guide, "The Four Letter Words").</summary>
/// <remarks>A client sends four letters instead of a connect request, and reads until the connection closes.</remarks>
internal sealed class FourLetterCommands(ZooKeeperServices services)
{
    private static readonly TimeSpan SendTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Concurrent commands share one request to the event loop.</summary>
    private readonly SharedRead<ServerReport.Status?> _status = new(() => ServerReport.ReadStatusAsync(services));

    private readonly IReadOnlyList<string> _allowedNames = services.Options.ZooKeeperFourLetterCommands;

    /// <summary>Returns the command that the first four bytes of a connection spell, or null.</summary>
    public static string? Parse(int firstBytes)
    {
        Span<byte> letters = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(letters, firstBytes);
        var name = Encoding.ASCII.GetString(letters);
        return FourLetterCommandListAttribute.Names.Contains(name) ? name : null;
    }

    /// <summary>Executes a command and sends its output.</summary>
    public async Task ServeAsync(string name, ZooKeeperClient client, PacketTransport transport)
    {
        using var timeout = new TimeoutSource(SendTimeout, services.Host.Clock, services.Stopping);
        await using var registration = timeout.Token.Register(() => client.Disconnect("The command has timed out."));
        var flow = name == "ruok" ? services.Flows.Anonymous.Priority : services.Flows.GetFlows(client.Caller).Ordinary;
        await flow.WaitForTurn();

        // The whole output is formatted at once, so that a client that does not read keeps no version of the tree.
        var output = Encoding.UTF8.GetBytes(string.Concat(await ExecuteAsync(name, client.Address)));
        using var memory = client.OpenReservation(flow.Memory, flow);
        memory.Add(output.Length);
        memory.Evicted.ThrowIfCancellationRequested();
        await transport.WriteAsync(output);
        await transport.FlushAsync();
    }

    private async Task<IEnumerable<string>> ExecuteAsync(string name, IPAddress address)
    {
        if (!await IsAllowedAsync(name, address))
        {
            return [$"{name} is not executed because it is not in the whitelist.\n"];
        }

        return name switch
        {
            "ruok" => ["imok"],
            "envi" =>
            [
                "Environment:\n",
                $"zookeeper.version={ServerReport.Version}\n",
                $"dotnet.runtime={RuntimeInformation.RuntimeIdentifier}\n",
            ],
            "isro" => [await _status.ReadAsync() is null ? "null" : "rw"],
            _ => (await ExecuteIfServingAsync(name)).Select(line => line + '\n'),
        };
    }

    /// <remarks>The commands have no credentials, and some of them show paths that permissions would hide.</remarks>
    private async Task<bool> IsAllowedAsync(string name, IPAddress address)
    {
        if (_allowedNames.Contains(name) || _allowedNames.Contains("*"))
        {
            return true;
        }

        return IPAddress.IsLoopback(address)
            && await services.Authenticator.WaitUntilUsersAreKnownAsync(isLocalRead: false) is null
            && services.Authenticator.Users.Count == 0;
    }

    private async Task<IEnumerable<string>> ExecuteIfServingAsync(string name)
    {
        if (await _status.ReadAsync() is not { } status)
        {
            return ["This ZooKeeper instance is not currently serving requests"];
        }

        var report = new ServerReport(services, status);
        return name switch
        {
            "conf" => report.FormatConfiguration(),
            "cons" => report.FormatConnections(withSessions: true),
            "crst" => ResetConnectionStatistics(),
            "dirs" => report.FormatDirectorySizes(),
            "dump" => report.FormatDump(),
            "mntr" => report.FormatMetrics(),
            "srst" => ResetServerStatistics(),
            "srvr" => report.FormatSummary(withClients: false),
            "stat" => report.FormatSummary(withClients: true),
            "wchc" => report.FormatWatchesBySession(),
            "wchp" => report.FormatWatchesByPath(),
            "wchs" => report.FormatWatchCounts(),
            _ => throw new ArgumentOutOfRangeException(nameof(name)),
        };
    }

    private string[] ResetConnectionStatistics()
    {
        foreach (var session in services.Sessions.ToList())
        {
            session.Client.Statistics.Traffic.Reset();
        }

        return ["Connection stats reset."];
    }

    private string[] ResetServerStatistics()
    {
        services.Traffic.Reset();
        return ["Server stats reset."];
    }
}
