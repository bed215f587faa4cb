using System.ComponentModel.DataAnnotations;
using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;

namespace Ordo.Server.Options;

/// <summary>An entry in the member list of a cluster.</summary>
public sealed record ClusterFileMember(int Id, string Address, int ApiPort, int PeerPort, string Data)
{
    /// <summary>The member's ID, from 1 to 255.</summary>
    [Setting("id"), Range(1, ClusterFile.MaxMembers, ErrorMessage = "a number from {1} to {2}")]
    public int Id { get; init; } = Id;

    /// <summary>
    /// The host name or IP address at which clients and other members reach the member. Brackets around an IPv6 address
    /// are removed.
    /// </summary>
    [Setting("address"), Required(ErrorMessage = "a host name or an IP address")]
    public string Address
    {
        get;
        init => field = RemoveBrackets(value);
    } = RemoveBrackets(Address);

    /// <summary>The port for REST, gRPC and metrics. For an embedded member, 0 means none.</summary>
    [Setting("apiPort"), Range(0, 65_535, ErrorMessage = "a port from 1 to {2}")]
    public int ApiPort { get; init; } = ApiPort;

    /// <summary>The port for other members. For an embedded member without peers, 0 means none.</summary>
    [Setting("peerPort"), Range(0, 65_535, ErrorMessage = "a port from 1 to {2}")]
    public int PeerPort { get; init; } = PeerPort;

    /// <summary>
    /// The data directory. A relative path starts at the directory of <c>ordo.json</c>, or at the content root if the
    /// member is embedded.
    /// </summary>
    [Setting("data"), Required(ErrorMessage = "a directory")]
    public string Data { get; init; } = Data;

    /// <summary>The port for ZooKeeper clients. The default, 0, means none.</summary>
    [Setting(SettingKeys.MemberZooKeeperPort), Range(0, 65_535, ErrorMessage = "{1} to {2} (0 for none)")]
    [JsonPropertyName(SettingKeys.MemberZooKeeperPort)]
    public int ZooKeeperPort { get; init; }

    /// <summary>The address for use in HOST:PORT. An IPv6 address is put in brackets.</summary>
    internal string UrlHost => Address.Contains(':', StringComparison.Ordinal) ? $"[{Address}]" : Address;

    /// <summary>The address that is advertised to clients, as HOST:PORT. It is empty without an API port.</summary>
    internal string ApiAddress => ApiPort == 0 ? "" : $"{UrlHost}:{ApiPort}";

    internal DnsEndPoint PeerEndPoint => new(Address, PeerPort);

    /// <summary>Returns the ports that the member opens, each with the key of its setting.</summary>
    internal IEnumerable<(string Key, int Number)> GetOpenPorts()
    {
        (string Key, int Number)[] ports =
        [
            ("apiPort", ApiPort),
            (SettingKeys.MemberZooKeeperPort, ZooKeeperPort),
            ("peerPort", PeerPort),
        ];
        return ports.Where(port => port.Number > 0);
    }

    private static string RemoveBrackets(string address) => address is ['[', .. var inner, ']'] ? inner : address;
}

/// <summary>The member list in an <c>ordo.json</c>. <c>ordo up</c> creates it and <c>ordo serve</c> reads it.</summary>
internal sealed class ClusterFile(IEnumerable<ClusterFileMember> members)
{
    /// <summary>The name of the file in a cluster's data directory.</summary>
    public const string FileName = "ordo.json";

    /// <summary>
    /// The default port from which the members' ports are calculated. Each member gets ten ports. For example, member 1
    /// gets 7410 to 7419, and member 2 gets 7420 to 7429.
    /// </summary>
    public const int DefaultBasePort = 7400;

    /// <summary>The maximum number of members. The log stores a member ID in one byte.</summary>
    public const int MaxMembers = 255;

    private const int PortRangeSizePerMember = 10;

    // The offsets are relative to the API port.
    private const int ZooKeeperPortOffset = 1;
    private const int PeerPortOffset = 2;

    private const int MaxPort = 65_535;

    /// <summary>The members, ordered by ID.</summary>
    public IReadOnlyList<ClusterFileMember> Members { get; } = [.. members.OrderBy(member => member.Id)];

    /// <summary>
    /// Creates the member list of a local cluster. Member i gets the API port <paramref name="basePort"/> + 10 × i. Its
    /// ZooKeeper port is one higher, and its peer port is two higher.
    /// </summary>
    /// <exception cref="ConfigurationException">
    /// There are too few or too many members, or the ports do not fit below 65536.
    /// </exception>
    public static ClusterFile Create(int memberCount, int basePort = DefaultBasePort, string address = "127.0.0.1")
    {
        if (memberCount is < 1 or > MaxMembers)
        {
            throw new ConfigurationException($"The number of members is {memberCount}; allowed: 1 to {MaxMembers}.");
        }

        var maxBasePort = MaxPort - (PortRangeSizePerMember * (memberCount + 1));
        if (basePort < 1 || basePort > maxBasePort)
        {
            throw new ConfigurationException(
                $"The base port is {basePort}; allowed: 1 to {maxBasePort} for {memberCount} members."
            );
        }

        return new ClusterFile(Enumerable.Range(1, memberCount).Select(CreateMember));

        ClusterFileMember CreateMember(int id)
        {
            var apiPort = basePort + (PortRangeSizePerMember * id);
            return new(id, address, apiPort, apiPort + PeerPortOffset, $"member-{id}")
            {
                ZooKeeperPort = apiPort + ZooKeeperPortOffset,
            };
        }
    }

    /// <summary>Reads and validates the member list of a file.</summary>
    /// <exception cref="ConfigurationException">
    /// The file is missing or is not JSON, or a value is not allowed.
    /// </exception>
    public static ClusterFile Load(string path) => ServerConfiguration.ReadFileWithoutOverrides(path).ClusterFile;

    /// <summary>Writes the contents of the file.</summary>
    /// <param name="file">The destination, which stays open.</param>
    /// <param name="etcdServers">The etcd servers, separated by commas, or null for the Raft backend.</param>
    /// <param name="etcdPrefix">The key prefix in that etcd, or null for the default.</param>
    public void WriteTo(Stream file, string? etcdServers = null, string? etcdPrefix = null)
    {
        using var writer = new Utf8JsonWriter(file, new JsonWriterOptions { Indented = true });
        var cluster = new JsonObject
        {
            ["members"] = JsonSerializer.SerializeToNode(Members, ClusterFileJsonContext.Default.Members),
        };
        var content = new JsonObject { ["cluster"] = cluster };
        if (etcdServers is not null)
        {
            content["backend"] = "etcd";
            content["etcd"] = new JsonObject
            {
                ["servers"] = new JsonArray([
                    .. SettingText.ParseList(etcdServers).Select(server => JsonValue.Create(server)),
                ]),
                ["prefix"] = etcdPrefix ?? new EtcdOptions().KeyPrefix,
            };
        }

        content.WriteTo(writer);
        writer.Flush();
        file.WriteByte((byte)'\n');
    }

    /// <summary>Returns a member's data directory, resolved against the directory of the file.</summary>
    public static string GetDataDirectory(string path, ClusterFileMember member) =>
        Path.GetFullPath(member.Data, Path.GetDirectoryName(Path.GetFullPath(path))!);

    /// <summary>Returns the peer port that an embedded member uses if the member list does not specify one.</summary>
    public static int GetDefaultPeerPort(int id) => DefaultBasePort + (PortRangeSizePerMember * id) + PeerPortOffset;

    /// <summary>
    /// Returns the data directory that an embedded member uses if the member list does not specify one.
    /// </summary>
    public static string GetDefaultDataDirectory(int id) => Path.Combine("ordo-data", $"member-{id}");
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(IReadOnlyList<ClusterFileMember>), TypeInfoPropertyName = "Members")]
internal sealed partial class ClusterFileJsonContext : JsonSerializerContext;
