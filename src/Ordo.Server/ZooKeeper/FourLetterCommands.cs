using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Net;
using System.Runtime.InteropServices;
using System.Text;
using Ordo.Server.Runtime;
using Ordo.Shared;

namespace Ordo.Server.ZooKeeper;

/// <summary>Answers the monitoring commands (ZooKeeper Administrator's Guide, "The Four Letter Words").</summary>
/// <remarks>A client sends four letters instead of a connect request, and reads until the connection closes.</remarks>
internal sealed class FourLetterCommands(ZooKeeperServices services)
{
    private static readonly TimeSpan SendTimeout = TimeSpan.FromSeconds(30);

    private readonly string[] _allowedNames = BrowserPolicy.SplitListSetting(
        services.Options.ZooKeeperFourLetterCommands
    );

    public static IReadOnlyList<string> Names { get; } =
    [
        "conf",
        "cons",
        "crst",
        "dirs",
        "dump",
        "envi",
        "isro",
        "mntr",
        "ruok",
        "srst",
        "srvr",
        "stat",
        "wchc",
        "wchp",
        "wchs",
    ];

    /// <summary>Returns the command that the first four bytes of a connection spell, or null.</summary>
    public static string? Parse(int firstBytes)
    {
        Span<byte> letters = stackalloc byte[sizeof(int)];
        BinaryPrimitives.WriteInt32BigEndian(letters, firstBytes);
        var name = Encoding.ASCII.GetString(letters);
        return Names.Contains(name) ? name : null;
    }

    /// <summary>Executes a command and sends its output. A long output is formatted as the client reads it.</summary>
    public async Task ServeAsync(string name, IPAddress address, PipeWriter output)
    {
        var parts = await ExecuteAsync(name, address);
        using var timeout = new TimeoutSource(SendTimeout, services.Host.Clock, services.Stopping);
        foreach (var text in parts)
        {
            // Do not flush every line, because some clients read from the socket only once.
            Encoding.UTF8.GetBytes(text, output);
            if (output.UnflushedBytes > RequestMemoryLimiter.MaxBytesWithoutReservation)
            {
                await output.FlushAsync(timeout.Token);
            }
        }

        await output.FlushAsync(timeout.Token);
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
            "isro" => [await ServerReport.TryCreateAsync(services) is null ? "null" : "rw"],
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
        if (await ServerReport.TryCreateAsync(services) is not { } report)
        {
            return ["This ZooKeeper instance is not currently serving requests"];
        }

        return name switch
        {
            "conf" => report.FormatConfiguration(),
            "cons" => report.FormatConnections(withSessions: true),
            "crst" => ResetConnectionStatistics(),
            "dirs" => report.FormatDirectorySizes(),
            "dump" => report.FormatEphemeralsAndSessions(),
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
