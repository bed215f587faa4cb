using System.Globalization;
using System.Net;
using Ordo.CommandLine;

namespace Ordo.Systems.Labs.Raft;

/// <summary>Reads the list of servers. Each line of the file has the form <c>ID ADDRESS PORT</c>.</summary>
internal static class RaftClusterConfig
{
    /// <summary>The configuration to use when no file exists.</summary>
    public const string DefaultFileContents = """
        0 127.0.0.1 5000
        1 127.0.0.1 5001
        2 127.0.0.1 5002

        """;

    /// <summary>Returns the address of each server by its ID.</summary>
    /// <exception cref="CommandException">The file does not exist, or is invalid.</exception>
    public static IReadOnlyDictionary<int, HostAndPort> Read(string path) =>
        File.Exists(path)
            ? Parse(File.ReadLines(path), path)
            : throw new CommandException($"{path} does not exist. Run 'ordo systems raft up' to create it.");

    public static IReadOnlyDictionary<int, HostAndPort> Parse(IEnumerable<string> lines, string path)
    {
        var servers = new SortedDictionary<int, HostAndPort>();
        foreach (var line in lines.Where(line => !string.IsNullOrWhiteSpace(line)))
        {
            var (id, address) = ParseLine(line)
                ?? throw new CommandException(
                    $"{path}: invalid line '{line}'. Use 'ID ADDRESS PORT', for example '0 127.0.0.1 50000'."
                );
            if (!servers.TryAdd(id, address))
            {
                throw new CommandException($"{path} lists server {id} twice. Use unique IDs.");
            }
        }

        return servers.Count > 0 ? servers : throw new CommandException($"{path} lists no servers. Add at least one.");
    }

    private static (int Id, HostAndPort Address)? ParseLine(string line) =>
        line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries) is [var id, var host, var port]
        && int.TryParse(id, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
        && (host == "localhost" || IPAddress.TryParse(host, out _))
        && HostAndPort.TryCreate(host, port, out var address, out _)
            ? (number, address)
            : null;
}
