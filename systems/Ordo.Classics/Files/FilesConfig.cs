using System.Globalization;
using System.Net;
using Ordo.CommandLine;
using Ordo.Server.Options;

namespace Ordo.Classics.Files;

/// <summary>
/// A server and its ports (specs/s03 §2): for the other servers, for the API of the member that it is, and for clients.
/// </summary>
internal sealed record FilesServer(int Number, string Host, int ServerPort, int LeaderPort, int ClientPort)
{
    /// <summary>The member that keeps the order here; members count from 1.</summary>
    public MemberEntry Member => new(Number + 1, Host, LeaderPort, ServerPort, $"server-{Number}");
}

/// <summary>All servers, one a line.</summary>
internal static class FilesConfig
{
    private const int MaxNumber = 254; // Members are numbered up to 255.

    /// <summary>What holds in an empty folder.</summary>
    public const string Default = """
        0 localhost 2000 2001 2002
        1 localhost 2100 2101 2102
        2 localhost 2200 2201 2202

        """;

    /// <exception cref="CommandException">The file cannot be read, or a line is no server.</exception>
    public static IReadOnlyList<FilesServer> Read(string path)
    {
        var servers = File.ReadLines(path)
            .Select((line, place) => (Line: line, Number: place + 1))
            .Where(line => !string.IsNullOrWhiteSpace(line.Line))
            .Select(line =>
                Parse(line.Line)
                ?? throw new CommandException(
                    $"{path}, line {line.Number} is '{line.Line}'; expected: <number> <host> <server_port> <leader_port> <client_port>."
                )
            )
            .ToList();
        return servers.DistinctBy(server => server.Number).Count() == servers.Count && servers.Count > 0
            ? servers
            : throw new CommandException($"{path} must name servers with different numbers.");
    }

    private static FilesServer? Parse(string line) =>
        line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)
            is [var number, var host, var server, var leader, var client]
        && Number(number, MaxNumber) is >= 0 and var id
        && Number(server, IPEndPoint.MaxPort) is > 0 and var first
        && Number(leader, IPEndPoint.MaxPort) is > 0 and var second
        && Number(client, IPEndPoint.MaxPort) is > 0 and var third
            ? new FilesServer(id, host, first, second, third)
            : null;

    private static int Number(string text, int max) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number <= max
            ? number
            : -1;
}
