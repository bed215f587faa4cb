using System.Globalization;
using System.Net;
using Ordo.CommandLine;

namespace Ordo.Systems.FileSystem;

/// <summary>One line of the configuration file.</summary>
/// <param name="Number">The number of the server.</param>
/// <param name="Host">The address on which it listens.</param>
/// <param name="ElectionPort">The port for elections.</param>
/// <param name="LeaderPort">The port to which followers connect while this server leads.</param>
/// <param name="ClientPort">The port for clients.</param>
internal sealed record FilesServerConfig(int Number, string Host, int ElectionPort, int LeaderPort, int ClientPort);

/// <summary>The configuration file, which lists one server per line.</summary>
internal static class FilesConfig
{
    public const int MaxServerNumber = 254;
    private const string LineSyntaxHint = "<number> <host> <server_port> <leader_port> <client_port>";

    /// <summary>The configuration that is written if the file is missing.</summary>
    public const string DefaultFileContents = """
        0 localhost 2000 2001 2002
        1 localhost 2100 2101 2102
        2 localhost 2200 2201 2202

        """;

    /// <exception cref="CommandException">The file cannot be read, or a line is invalid.</exception>
    public static IReadOnlyList<FilesServerConfig> Read(string path)
    {
        if (!File.Exists(path))
        {
            throw new CommandException(
                $"There is no configuration file {path}. Correct the path, or create the file with one line per "
                    + $"server: {LineSyntaxHint}, for example '0 localhost 2000 2001 2002'."
            );
        }

        var servers = File.ReadLines(path)
            .Select((line, index) => (Line: line, Number: index + 1))
            .Where(line => !string.IsNullOrWhiteSpace(line.Line))
            .Select(line =>
                ParseLine(line.Line)
                ?? throw new CommandException(
                    $"{path}, line {line.Number} is '{line.Line}'; expected: {LineSyntaxHint}."
                )
            )
            .ToList();
        return servers.DistinctBy(server => server.Number).Count() == servers.Count && servers.Count > 0
            ? servers
            : throw new CommandException(
                $"{path} must list at least one server, and each server must have a unique number."
            );
    }

    private static FilesServerConfig? ParseLine(string line) =>
        line.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)
            is [var number, var host, var server, var leader, var client]
        && ParseNumberOrMinusOne(number, MaxServerNumber) is >= 0 and var id
        && ParseNumberOrMinusOne(server, IPEndPoint.MaxPort) is > 0 and var electionPort
        && ParseNumberOrMinusOne(leader, IPEndPoint.MaxPort) is > 0 and var leaderPort
        && ParseNumberOrMinusOne(client, IPEndPoint.MaxPort) is > 0 and var clientPort
            ? new FilesServerConfig(id, host, electionPort, leaderPort, clientPort)
            : null;

    private static int ParseNumberOrMinusOne(string text, int max) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) && number <= max
            ? number
            : -1;
}
