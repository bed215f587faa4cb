using System.Globalization;
using System.Net;
using Ordo.CommandLine;

namespace Ordo.Classics.Sequencer;

/// <summary>Where the sequencer and its servers listen.</summary>
internal sealed record SequencerConfig(IPAddress Host, int SequencerPort, int FirstServerPort, int ServerCount)
{
    public const int MaxServers = 1000;

    /// <summary>
    /// Each row lists the accepted names of one setting. The two original course programs name most settings
    /// differently.
    /// </summary>
    private static readonly string[][] SettingNameAliases =
    [
        ["HOST"],
        ["sequencer_port", "GENERATOR_PORT"],
        ["start_port", "START_SERVER_PORT"],
        ["process_count", "SERVER_CNT"],
    ];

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
        var host = GetString(SettingNameAliases[0]);
        var config = new SequencerConfig(
            host == "localhost" ? IPAddress.Loopback
                : IPAddress.TryParse(host, out var address) ? address
                : throw CreateInvalidValueError(SettingNameAliases[0], host, "an IP address or localhost"),
            GetNumber(SettingNameAliases[1], IPEndPoint.MaxPort),
            GetNumber(SettingNameAliases[2], IPEndPoint.MaxPort),
            GetNumber(SettingNameAliases[3], MaxServers)
        );
        return config.EnsureValid();

        string GetString(string[] names) =>
            names.Select(name => values.GetValueOrDefault(name)).FirstOrDefault(value => value is not null)
            ?? throw new CommandException($"{path} has no line '{names[0]} = …'.");

        int GetNumber(string[] names, int max) =>
            int.TryParse(GetString(names), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            && number >= 1
            && number <= max
                ? number
                : throw CreateInvalidValueError(names, GetString(names), $"1 to {max}");

        CommandException CreateInvalidValueError(string[] names, string value, string allowed) =>
            new($"{path}: {names[0]} is '{value}'; allowed: {allowed}.");
    }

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
