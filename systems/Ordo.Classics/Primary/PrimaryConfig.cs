using System.Net;
using System.Text.Json;
using System.Text.Json.Serialization;
using Ordo.CommandLine;

namespace Ordo.Classics.Primary;

/// <summary>Where the controller and the servers listen (specs/s02 §3).</summary>
internal sealed record PrimaryConfig
{
    /// <summary>Each is a member that keeps the ids on its disk.</summary>
    public const int MaxServers = 25;

    private const string DefaultFile = "config.json";

    /// <summary>How far the port for clients is from the one that a server is listed with.</summary>
    private const int ToClientPort = 1000;

    [JsonPropertyName("MASTER_ADDRESS")]
    public string Address { get; init; } = "127.0.0.1"; // The original says 0.0.0.0, which is for whoever has a network to serve.

    [JsonPropertyName("MASTER_PORT")]
    public int ControllerPort { get; init; } = 3896;

    [JsonPropertyName("NO_OF_SERVERS")]
    public int Servers { get; init; } = 3;

    [JsonPropertyName("PORT_START_RANGE")]
    public int StartPort { get; init; } = 5485;

    /// <summary>The file that it was read from; null for what holds without one.</summary>
    [JsonIgnore]
    public string? Path { get; private init; }

    public IEnumerable<int> Numbers => Enumerable.Range(1, Servers);

    /// <summary>Where the servers reach each other.</summary>
    public IPAddress PeerHost => Host.Equals(IPAddress.Any) ? IPAddress.Loopback : Host;

    public IPAddress Host => Address == "localhost" ? IPAddress.Loopback : IPAddress.Parse(Address);

    public int ListedPortOf(int server) => StartPort + server - 1;

    public int ClientPortOf(int server) => ListedPortOf(server) + ToClientPort;

    /// <summary>
    /// Reads a <c>config.json</c>, by default that of the working folder; what is left out has its default.
    /// </summary>
    /// <exception cref="CommandException">It cannot be read, or a value is none.</exception>
    public static PrimaryConfig Read(string? path)
    {
        if (path is null && !File.Exists(DefaultFile))
        {
            return new PrimaryConfig();
        }

        path ??= DefaultFile;
        try
        {
            return (JsonSerializer.Deserialize<PrimaryConfig>(File.ReadAllText(path)) ?? new PrimaryConfig()).Check(
                path
            ) with
            {
                Path = path,
            };
        }
        catch (JsonException failure)
        {
            throw new CommandException(
                $"{path}, line {(failure.LineNumber ?? 0) + 1}: expected {{\"MASTER_ADDRESS\": \"127.0.0.1\", \"MASTER_PORT\": 3896, \"NO_OF_SERVERS\": 3, \"PORT_START_RANGE\": 5485}}."
            );
        }
    }

    private PrimaryConfig Check(string path)
    {
        var problem =
            Address != "localhost" && !IPAddress.TryParse(Address, out _)
                ? $"MASTER_ADDRESS is '{Address}'; allowed: an IP address or localhost"
            : Servers is < 1 or > MaxServers ? $"NO_OF_SERVERS is {Servers}; allowed: 1 to {MaxServers}"
            : StartPort < 1 || StartPort > IPEndPoint.MaxPort - ToClientPort - Servers + 1
                ? $"PORT_START_RANGE is {StartPort}; allowed: 1 to {IPEndPoint.MaxPort - ToClientPort - Servers + 1}"
            : ControllerPort is < 1 or > IPEndPoint.MaxPort
            || Numbers.Any(server => ControllerPort == ListedPortOf(server) || ControllerPort == ClientPortOf(server))
                ? $"MASTER_PORT is {ControllerPort}; allowed: 1 to {IPEndPoint.MaxPort}, and none of the servers"
            : null;
        return problem is null ? this : throw new CommandException($"{path}: {problem}.");
    }
}
