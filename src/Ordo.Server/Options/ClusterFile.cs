using System.Text.Json;
using Microsoft.Extensions.Configuration;
using Ordo.Server.Backends.Etcd;

namespace Ordo.Server.Options;

/// <summary>One member of a cluster, as <c>ordo.json</c> names it.</summary>
/// <param name="Id">Its number, 1 to 255.</param>
/// <param name="Address">The host name or IP address where the others and clients reach it.</param>
/// <param name="ApiPort">The port of REST, pages and metrics.</param>
/// <param name="PeerPort">The port where the other members connect.</param>
/// <param name="Data">The directory of its data; a relative one stands beside <c>ordo.json</c>.</param>
public sealed record ClusterFileMember(int Id, string Address, int ApiPort, int PeerPort, string Data);

/// <summary>The members of a cluster and where they are: the section <c>cluster</c> of an <c>ordo.json</c>.</summary>
/// <remarks><c>ordo up</c> creates it, every <c>ordo serve</c> reads it.</remarks>
internal sealed class ClusterFile
{
    /// <summary>The name of the file below a cluster's data directory.</summary>
    public const string FileName = "ordo.json";

    /// <summary>
    /// The port from which member i has the ten ports base + 10·i … base + 10·i + 9, unless told otherwise.
    /// </summary>
    public const int DefaultBasePort = 7400;

    /// <summary>The most members: their number is one byte of the log.</summary>
    public const int MaxMembers = 255;

    internal const string MembersSettingKey = "cluster:members";

    private const int PortRangeSizePerMember = 10;
    private const int PeerPortOffset = 2; // + 1 is kept for the ZooKeeper face.
    private const int MaxPort = 65_535;
    private static readonly string[] MemberSettingKeys = ["id", "address", "apiPort", "peerPort", "data"];

    private ClusterFile(IReadOnlyList<ClusterFileMember> members) => Members = members;

    /// <summary>The members, by number.</summary>
    public IReadOnlyList<ClusterFileMember> Members { get; }

    /// <summary>
    /// A new cluster; member i has the API port <paramref name="basePort"/> + 10·i, and the peer port two above it.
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

        return new ClusterFile([.. Enumerable.Range(1, memberCount).Select(CreateMember)]);

        ClusterFileMember CreateMember(int id) =>
            new(
                id,
                address,
                basePort + (PortRangeSizePerMember * id),
                basePort + (PortRangeSizePerMember * id) + PeerPortOffset,
                $"member-{id}"
            );
    }

    /// <summary>Reads and checks the members of a file.</summary>
    /// <exception cref="ConfigurationException">
    /// The file is missing or no JSON, or a member's value is not allowed.
    /// </exception>
    public static ClusterFile Load(string path) => ServerConfiguration.ReadFileWithoutOverrides(path).ClusterFile;

    /// <summary>Writes the file whole: a crash leaves either the old one or this one.</summary>
    /// <remarks>On return its bytes are on the disk; its name is when the caller has flushed the directory.</remarks>
    /// <exception cref="IOException">The directory does not exist or cannot be written.</exception>
    /// <param name="etcdServers">The servers of the etcd that orders; null when the members do that.</param>
    public void Save(string path, string? etcdServers = null)
    {
        var tempPath = path + ".new";
        using (var file = File.Create(tempPath))
        {
            using var writer = new Utf8JsonWriter(file, new JsonWriterOptions { Indented = true });
            object content = etcdServers is null
                ? new { cluster = new { members = Members } }
                : new
                {
                    cluster = new { name = Guid.NewGuid(), members = Members },
                    backend = "etcd",
                    etcd = new { servers = etcdServers, prefix = new EtcdBackendOptions([]).KeyPrefix },
                }; // The name makes its id.
            JsonSerializer.Serialize(writer, content, JsonSerializerOptions.Web);
            writer.Flush();
            file.WriteByte((byte)'\n');
            file.Flush(flushToDisk: true);
        }

        File.Move(tempPath, path, overwrite: true);
    }

    /// <summary>The directory of one member's data, made absolute as seen from the file.</summary>
    public static string GetDataDirectory(string path, ClusterFileMember member) =>
        Path.GetFullPath(member.Data, Path.GetDirectoryName(Path.GetFullPath(path))!);

    /// <summary>Whether a key of the configuration is the list, or a value of one of its members.</summary>
    internal static bool IsMemberSettingKey(string key) =>
        key.Equals(MembersSettingKey, StringComparison.OrdinalIgnoreCase)
        || (
            key.StartsWith(MembersSettingKey + ":", StringComparison.OrdinalIgnoreCase)
            && key.Split(':') is [_, _, _, var value]
            && MemberSettingKeys.Contains(value, StringComparer.OrdinalIgnoreCase)
        );

    /// <summary>The peer port of a member that is given none.</summary>
    internal static int GetDefaultPeerPort(int id) => DefaultBasePort + (PortRangeSizePerMember * id) + PeerPortOffset;

    internal static ClusterFile From(IConfiguration values, SettingErrorFactory createError) =>
        From(
            [
                .. values
                    .GetSection(MembersSettingKey)
                    .GetChildren()
                    .Select(member => new UnparsedMember($"{MembersSettingKey}:{member.Key}", key => member[key])),
            ],
            embedded: false,
            createError
        );

    internal static ClusterFile From(
        IReadOnlyList<UnparsedMember> members,
        bool embedded,
        SettingErrorFactory createError
    )
    {
        // A member inside a program may have no API port, and one that is alone needs no port at all: 0 stands for
        // none.
        var minPorts = (Api: embedded ? 0 : 1, Peer: embedded && members.Count == 1 ? 0 : 1);
        var entries = members
            .Select(member => ParseMember(member, minPorts, createError))
            .OrderBy(member => member.Id)
            .ToList();
        if (entries.Count is < 1 or > MaxMembers)
        {
            throw createError(
                MembersSettingKey,
                entries.Count == 0 ? null : $"a list of {entries.Count}",
                $"1 to {MaxMembers} members, each with id, address, apiPort, peerPort and data"
            );
        }

        if (entries.GroupBy(member => member.Id).FirstOrDefault(group => group.Count() > 1) is { } duplicateId)
        {
            throw createError(MembersSettingKey, $"a list with id {duplicateId.Key} twice", "each id once");
        }

        var ports = entries.SelectMany(member =>
            new[] { (member.Address, Port: member.ApiPort), (member.Address, Port: member.PeerPort) }
        );
        if (
            ports.Where(port => port.Port > 0).GroupBy(port => port).FirstOrDefault(group => group.Count() > 1) is
            { } duplicatePort
        )
        {
            throw createError(
                MembersSettingKey,
                $"a list with {duplicatePort.Key.Address}:{duplicatePort.Key.Port} twice",
                "each address and port once"
            );
        }

        return new ClusterFile(entries);
    }

    private static ClusterFileMember ParseMember(
        UnparsedMember member,
        (int Api, int Peer) minPorts,
        SettingErrorFactory createError
    )
    {
        var id = ReadNumber("id", 1, MaxMembers, "a number from 1 to 255");
        return new ClusterFileMember(
            id,
            ReadText("address", "a host name or an IP address"),
            ReadPort("apiPort", minPorts.Api),
            ReadPort("peerPort", minPorts.Peer),
            ReadText("data", "a directory")
        );

        int ReadPort(string key, int min) =>
            ReadNumber(
                key,
                min,
                MaxPort,
                min == 0 ? "a port from 1 to 65535, or 0 for none" : "a port from 1 to 65535"
            );

        int ReadNumber(string key, int min, int max, string allowed) =>
            int.TryParse(member.GetValue(key), out var value) && value >= min && value <= max
                ? value
                : throw createError($"{member.SettingKeyPrefix}:{key}", member.GetValue(key), allowed);

        string ReadText(string key, string allowed) =>
            member.GetValue(key) is { } value && !string.IsNullOrWhiteSpace(value)
                ? value
                : throw createError($"{member.SettingKeyPrefix}:{key}", member.GetValue(key), allowed);
    }

    /// <summary>The values of a member as they were written, by their keys, and where they stand.</summary>
    internal sealed record UnparsedMember(string SettingKeyPrefix, Func<string, string?> GetValue);
}
