using System.Globalization;
using System.Net;
using Ordo.CommandLine;

namespace Ordo.Systems.Sequencer;

/// <summary>Where the sequencer and its servers listen.</summary>
internal sealed record SequencerConfig(IPAddress Host, int SequencerPort, int FirstServerPort, int ServerCount)
{
    public const int MaxServers = 1000;

    public static SequencerConfig Default { get; } = new(IPAddress.Loopback, 6000, 7000, 48);

    public IPEndPoint SequencerAddress => new(Host, SequencerPort);

    public IEnumerable<int> ServerPorts => Enumerable.Range(FirstServerPort, ServerCount);

    public IEnumerable<IPEndPoint> ServerAddresses => ServerPorts.Select(port => new IPEndPoint(Host, port));

    /// <summary>Reads a file of Python-style <c>name = value</c> lines.</summary>
    /// <exception cref="CommandException">A setting is missing or invalid.</exception>
    public static SequencerConfig Read(string path) => Parse(File.ReadLines(path), path);

    internal static SequencerConfig Parse(IEnumerable<string> lines, string path)
    {
        var values = lines
            .Select(line => line.Split('#')[0].Split('=', 2, StringSplitOptions.TrimEntries))
            .Where(parts => parts.Length == 2)
            .GroupBy(parts => parts[0], parts => parts[1].Trim('"', '\''))
            .ToDictionary(group => group.Key, group => group.Last());
        var host = GetString("HOST");
        var config = new SequencerConfig(
            host == "localhost" ? IPAddress.Loopback
                : IPAddress.TryParse(host, out var address) ? address
                : throw CreateInvalidValueError("HOST", host, "an IP address or localhost"),
            GetNumber("sequencer_port", IPEndPoint.MaxPort),
            GetNumber("start_port", IPEndPoint.MaxPort),
            GetNumber("process_count", MaxServers)
        );
        return config.EnsureValid();

        string GetString(string name) =>
            values.GetValueOrDefault(name) ?? throw new CommandException($"{path} has no line '{name} = …'.");

        int GetNumber(string name, int max) =>
            int.TryParse(GetString(name), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            && number >= 1
            && number <= max
                ? number
                : throw CreateInvalidValueError(name, GetString(name), $"1 to {max}");

        CommandException CreateInvalidValueError(string name, string value, string allowed) =>
            new($"{path}: {name} is '{value}'; allowed: {allowed}.");
    }

    /// <summary>Returns the content of a configuration file with these settings.</summary>
    public string Format() =>
        $"""
            HOST = '{Host}'
            sequencer_port = {SequencerPort}
            start_port = {FirstServerPort}
            process_count = {ServerCount}
            """;

    /// <exception cref="CommandException">The ports overlap or are out of range.</exception>
    public SequencerConfig EnsureValid()
    {
        var lastPort = FirstServerPort + ServerCount - 1;
        return lastPort <= IPEndPoint.MaxPort && (SequencerPort < FirstServerPort || SequencerPort > lastPort)
            ? this
            : throw new CommandException(
                $"{ServerCount} servers need the ports from {FirstServerPort} to {lastPort}. The range must not "
                    + $"exceed {IPEndPoint.MaxPort} or include the sequencer's port {SequencerPort}. Change "
                    + "start_port in the configuration file, or use fewer servers."
            );
    }
}
