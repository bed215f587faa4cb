using System.Net;
using System.Text.Json;
using Ordo.CommandLine;

namespace Ordo.Systems.PrimarySequencer;

/// <summary>The contents of <c>config.json</c>, which says where the controller and the servers listen.</summary>
internal sealed record PrimaryBackupConfig
{
    public const int MaxServers = 25;

    private const string DefaultFileName = "config.json";
    private const string ExampleJson =
        """{"MASTER_ADDRESS": "127.0.0.1", "MASTER_PORT": 3896, "NO_OF_SERVERS": 3, "PORT_START_RANGE": 5485}""";

    /// <summary>
    /// The address on which the controller and the servers listen. The original project defaults to 0.0.0.0. Ordo
    /// defaults to loopback, because the ports have no authentication.
    /// </summary>
    public string Host { get; init; } = "127.0.0.1";

    public int ControllerPort { get; init; } = 3896;

    public int ServerCount { get; init; } = 3;

    public int FirstPeerPort { get; init; } = 5485;

    /// <summary>A server's client port is its peer port plus this offset.</summary>
    public int ClientPortOffset { get; init; } = 1000;

    public IEnumerable<int> ServerNumbers => Enumerable.Range(1, ServerCount);

    /// <summary>The address on which all ports listen.</summary>
    public IPAddress ListenAddress => Host == "localhost" ? IPAddress.Loopback : IPAddress.Parse(Host);

    public int GetPeerPort(int server) => FirstPeerPort + server - 1;

    public int GetClientPort(int server) => GetPeerPort(server) + ClientPortOffset;

    /// <summary>Returns the address at which a server accepts connections from the other servers.</summary>
    public HostAndPort GetPeerAddress(int server)
    {
        var isWildcardAddress = ListenAddress.Equals(IPAddress.Any) || ListenAddress.Equals(IPAddress.IPv6Any);
        var host = isWildcardAddress ? IPAddress.Loopback : ListenAddress;
        return new HostAndPort($"{host}", GetPeerPort(server));
    }

    /// <summary>
    /// Reads the configuration file, by default <c>config.json</c> in the working directory. Missing settings get their
    /// default values.
    /// </summary>
    /// <param name="path">The file, or null for the default.</param>
    /// <param name="warn">Receives a warning for each unknown key.</param>
    /// <exception cref="CommandException">The file is malformed, or a value is invalid.</exception>
    public static PrimaryBackupConfig Read(string? path, Action<string> warn)
    {
        if (path is null && !File.Exists(DefaultFileName))
        {
            return new PrimaryBackupConfig();
        }

        path ??= DefaultFileName;
        try
        {
            using var document = JsonDocument.Parse(File.ReadAllText(path));
            var config = FromJson(document.RootElement, path, warn);
            return config.Validate() is { } error ? throw new CommandException($"{path}: {error}") : config;
        }
        catch (JsonException error)
        {
            throw new CommandException(
                $"{path}, line {(error.LineNumber ?? 0) + 1}: expected JSON such as {ExampleJson}."
            );
        }
        catch (InvalidOperationException)
        {
            // The JSON is not an object, or one of its strings is not valid Unicode.
            throw new CommandException($"{path}: expected a JSON object such as {ExampleJson}.");
        }
    }

    private static PrimaryBackupConfig FromJson(JsonElement root, string path, Action<string> warn)
    {
        var config = new PrimaryBackupConfig();
        foreach (var property in root.EnumerateObject())
        {
            switch (property.Name)
            {
                case "MASTER_ADDRESS":
                    config = config with { Host = ReadString(property) };
                    break;
                case "MASTER_PORT":
                    config = config with { ControllerPort = ReadInteger(property) };
                    break;
                case "NO_OF_SERVERS":
                    config = config with { ServerCount = ReadInteger(property) };
                    break;
                case "PORT_START_RANGE":
                    config = config with { FirstPeerPort = ReadInteger(property) };
                    break;
                case "CLIENT_PORT_OFFSET":
                    config = config with { ClientPortOffset = ReadInteger(property) };
                    break;
                default:
                    warn(
                        $"{path}: the unknown key '{property.Name}' is ignored. The keys are MASTER_ADDRESS, "
                            + "MASTER_PORT, NO_OF_SERVERS, PORT_START_RANGE and CLIENT_PORT_OFFSET."
                    );
                    break;
            }
        }

        return config;

        string ReadString(JsonProperty property) =>
            property.Value.ValueKind == JsonValueKind.String
                ? property.Value.GetString()!
                : throw CreateTypeError(property, "a string in double quotes");

        int ReadInteger(JsonProperty property) =>
            property.Value.ValueKind == JsonValueKind.Number && property.Value.TryGetInt32(out var number)
                ? number
                : throw CreateTypeError(property, "a 32-bit integer without quotes");

        CommandException CreateTypeError(JsonProperty property, string expected) =>
            new($"{path}: {property.Name} is {property.Value.GetRawText()}. Use {expected}.");
    }

    private string? Validate()
    {
        if (Host != "localhost" && !IPAddress.TryParse(Host, out _))
        {
            return $"MASTER_ADDRESS is '{Host}'. Use an IP address or localhost.";
        }

        if (ServerCount is < 1 or > MaxServers)
        {
            return $"NO_OF_SERVERS is {ServerCount}. Use 1 to {MaxServers}.";
        }

        var maxOffset = IPEndPoint.MaxPort - ServerCount;
        if (ClientPortOffset < ServerCount || ClientPortOffset > maxOffset)
        {
            return $"CLIENT_PORT_OFFSET is {ClientPortOffset}. Use {ServerCount} to {maxOffset}.";
        }

        var maxStartPort = IPEndPoint.MaxPort - ClientPortOffset - ServerCount + 1;
        if (FirstPeerPort < 1 || FirstPeerPort > maxStartPort)
        {
            return $"PORT_START_RANGE is {FirstPeerPort}. Use 1 to {maxStartPort}.";
        }

        var serverPorts = ServerNumbers.Select(GetPeerPort).Concat(ServerNumbers.Select(GetClientPort));
        if (ControllerPort is < 1 or > IPEndPoint.MaxPort || serverPorts.Contains(ControllerPort))
        {
            return $"MASTER_PORT is {ControllerPort}. Use a port from 1 to {IPEndPoint.MaxPort} that no server uses.";
        }

        return null;
    }
}
