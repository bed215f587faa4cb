using System.Globalization;
using System.Net;
using Ordo.CommandLine;
using Ordo.Primitives;

namespace Ordo.Classics.Raft;

/// <summary>One server that is listed in the configuration file.</summary>
internal sealed record RaftServerConfig(int Id, HostAndPort Address)
{
    public override string ToString() => $"{Id} {Address}";
}

/// <summary>The list of servers. Each line of its file has the form <c>ID ADDRESS PORT</c>.</summary>
internal sealed class RaftClusterConfig
{
    /// <summary>The configuration to use when no file exists.</summary>
    public const string DefaultFileContents = """
        0 127.0.0.1 5000
        1 127.0.0.1 5001
        2 127.0.0.1 5002

        """;

    private readonly List<RaftServerConfig> _servers = [];

    /// <summary>The Raft member IDs, which are the one-based positions of the servers in the list.</summary>
    public IReadOnlyList<MemberId> MemberIds =>
        [.. Enumerable.Range(1, _servers.Count).Select(number => new MemberId(number))];

    public RaftServerConfig this[MemberId member] => _servers[member.Value - 1];

    /// <summary>Returns a server's member ID, or <see cref="MemberId.None"/> if the server is not listed.</summary>
    public MemberId FindMemberId(int id) => new(_servers.FindIndex(server => server.Id == id) + 1);

    /// <exception cref="CommandException">The file cannot be read, or a line is invalid.</exception>
    public static RaftClusterConfig Read(string path) => Parse(File.ReadLines(path), path);

    internal static RaftClusterConfig Parse(IEnumerable<string> lines, string path)
    {
        var config = new RaftClusterConfig();
        foreach (var line in lines.Where(line => !string.IsNullOrWhiteSpace(line)))
        {
            var server = ParseLine(line)
                ?? throw new CommandException(
                    $"{path}: invalid line '{line}'. Use 'ID ADDRESS PORT', for example '0 127.0.0.1 50000'."
                );
            if (!config.FindMemberId(server.Id).IsNone)
            {
                throw new CommandException($"{path} lists server {server.Id} twice. Use unique IDs.");
            }

            config._servers.Add(server);
        }

        return config._servers.Count is >= 1 and <= MemberId.MaxValue
            ? config
            : throw new CommandException(
                $"{path} has {config._servers.Count} servers, but the number of servers must be from 1 to "
                    + $"{MemberId.MaxValue}."
            );
    }

    private static RaftServerConfig? ParseLine(string line) =>
        line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries) is [var id, var host, var port]
        && int.TryParse(id, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
        && (host == "localhost" || IPAddress.TryParse(host, out _))
        && HostAndPort.TryCreate(host, port, out var address, out _)
            ? new RaftServerConfig(number, address)
            : null;
}
