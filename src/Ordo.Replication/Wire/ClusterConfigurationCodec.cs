using Ordo.Primitives;
using Ordo.Raft;
using Ordo.StateMachine;

namespace Ordo.Replication.Wire;

/// <summary>Encodes cluster configurations and directory identities for the log, handshakes and files.</summary>
public static class ClusterConfigurationCodec
{
    /// <summary>The highest level that fits into the seven bits that store it.</summary>
    internal const int MaxInitialFeatureLevel = 128;

    private const int GuidBytes = 16;

    public static void WriteDirectoryIdentity(ByteWriter writer, DirectoryIdentity identity)
    {
        writer.WriteByte((byte)identity.Member.Value);
        WriteGuid(writer, identity.DirectoryId);
        writer.WriteBool(identity.HasEverStarted);
        Write(writer, identity.Configuration);
        writer.WriteBool(identity.IsRolledBack);
        writer.WriteVarUInt64((ulong)identity.Incarnations.Count);
        foreach (var incarnation in identity.Incarnations)
        {
            incarnation.Write(writer);
        }

        WriteProposal(writer, identity.AcceptedProposal);
        WriteGuid(writer, identity.DiscoveredClusterId);
    }

    public static DirectoryIdentity? TryReadDirectoryIdentity(ReadOnlySpan<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        var member = new MemberId(reader.ReadByte());
        var directoryId = ReadGuid(ref reader);
        var hasStarted = reader.ReadBool();
        var identity = new DirectoryIdentity(member, directoryId, Read(ref reader))
        {
            HasEverStarted = hasStarted,
            IsRolledBack = reader.ReadBool(),
            Incarnations = ReadIncarnations(ref reader),
            AcceptedProposal = ReadProposal(ref reader),
            DiscoveredClusterId = ReadGuid(ref reader),
        };
        return reader.IsFullyConsumed && identity is not { HasEverStarted: true, Configuration: null }
            ? identity
            : null;
    }

    internal static void WriteProposal(ByteWriter writer, ClusterProposal? proposal)
    {
        writer.WriteBool(proposal is not null);
        if (proposal is null)
        {
            return;
        }

        WriteGuid(writer, proposal.ClusterId);
        WriteGuid(writer, proposal.AttemptId);
        WriteInitialState(writer, proposal.InitialFeatureLevel, proposal.AdminTokenHash);
        writer.WriteVarUInt64((ulong)proposal.DirectoryIds.Count);
        foreach (var (member, directoryId) in proposal.DirectoryIds)
        {
            writer.WriteByte((byte)member.Value);
            WriteGuid(writer, directoryId);
        }
    }

    internal static ClusterProposal? ReadProposal(ref ByteReader reader)
    {
        if (!reader.ReadBool())
        {
            return null;
        }

        var clusterId = ReadGuid(ref reader);
        var attemptId = ReadGuid(ref reader);
        var (featureLevel, adminTokenHash) = ReadInitialState(ref reader);
        var count = reader.ReadBoundedVarInt32(MemberId.MaxValue);
        var directoryIds = new Dictionary<MemberId, Guid>(count);
        for (var i = 0; i < count && !reader.HasFailed; i++)
        {
            if (!directoryIds.TryAdd(new MemberId(reader.ReadByte()), ReadGuid(ref reader)))
            {
                reader.MarkFailed();
            }
        }

        return new ClusterProposal(clusterId, attemptId, directoryIds)
        {
            AdminTokenHash = adminTokenHash,
            InitialFeatureLevel = featureLevel,
        };
    }

    /// <summary>
    /// Writes the payload of a configuration change. It starts with the membership, which is the only part that Raft
    /// reads.
    /// </summary>
    internal static void WriteLogEntry(
        ByteWriter writer,
        ClusterConfiguration configuration,
        AuditRecord? record = null
    )
    {
        configuration.Membership.Write(writer);
        Write(writer, configuration);
        AuditRecord.Write(writer, record);
    }

    /// <exception cref="MemberInvariantException">The entry is malformed.</exception>
    public static ClusterConfiguration ReadLogEntry(ReadOnlySpan<byte> command) => Decode(command).Configuration;

    /// <summary>Applies a configuration change of the Raft log together with its audit record.</summary>
    /// <exception cref="MemberInvariantException">The entry is malformed.</exception>
    public static void ApplyLogEntry(OrdoState state, ReadOnlySpan<byte> command, List<StateEvent>? events = null) =>
        state.ApplyClusterConfiguration(command, Decode(command).Record, events);

    private static (ClusterConfiguration Configuration, AuditRecord? Record) Decode(ReadOnlySpan<byte> command)
    {
        var reader = new ByteReader(command);
        _ = Membership.Read(ref reader);
        var configuration = Read(ref reader);
        var record = AuditRecord.Read(ref reader);
        return configuration is not null && reader.IsFullyConsumed
            ? (configuration, record)
            : throw new MemberInvariantException("A configuration change in the log is malformed.");
    }

    private static IncarnationRecord[] ReadIncarnations(ref ByteReader reader)
    {
        var incarnations = new IncarnationRecord[reader.ReadBoundedVarInt32(reader.RemainingBytes)];
        for (var index = 0; index < incarnations.Length && !reader.HasFailed; index++)
        {
            incarnations[index] = IncarnationRecord.Read(ref reader);
        }

        return incarnations;
    }

    internal static void Write(ByteWriter writer, ClusterConfiguration? configuration)
    {
        writer.WriteBool(configuration is not null);
        if (configuration is null)
        {
            return;
        }

        WriteGuid(writer, configuration.ClusterId);
        writer.WriteVarUInt64((ulong)configuration.Members.Count);
        foreach (var entry in configuration.Members)
        {
            writer.WriteByte((byte)entry.Id.Value);
            writer.WriteVarUInt64((ulong)entry.Id.Generation);
            WriteGuid(writer, entry.DirectoryId);
            writer.WriteBool(entry.IsVoter);
            writer.WriteBool(entry.ShouldBeVoter);
            writer.WriteString(entry.PeerAddress);
            writer.WriteString(entry.ApiAddress);
        }

        writer.WriteVarInt64(configuration.Version);
        writer.WriteBool(configuration.RequiresPeerTls);
        writer.WriteString(configuration.LogBackendName);
        WriteInitialState(writer, configuration.InitialFeatureLevel, configuration.AdminTokenHash);
    }

    internal static ClusterConfiguration? Read(ref ByteReader reader)
    {
        if (!reader.ReadBool())
        {
            return null;
        }

        var clusterId = ReadGuid(ref reader);
        var count = reader.ReadBoundedVarInt32(MemberId.MaxValue);
        var members = new List<MemberEntry>(count);
        for (var i = 0; i < count && !reader.HasFailed; i++)
        {
            var id = new MemberId(reader.ReadByte(), reader.ReadBoundedVarInt32(IncarnationRecord.MaxGeneration));
            members.Add(
                new MemberEntry(
                    id,
                    ReadGuid(ref reader),
                    reader.ReadBool(),
                    reader.ReadBool(),
                    reader.ReadString(),
                    reader.ReadString()
                )
            );
        }

        var configuration = new ClusterConfiguration(clusterId, members, reader.ReadVarInt64(), reader.ReadBool())
        {
            LogBackendName = reader.ReadString(),
        };
        var (featureLevel, adminTokenHash) = ReadInitialState(ref reader);
        configuration = configuration with { InitialFeatureLevel = featureLevel, AdminTokenHash = adminTokenHash };
        if (!HasValidMembers(configuration))
        {
            reader.MarkFailed();
        }

        return configuration;
    }

    /// <summary>
    /// Returns whether the member numbers are unique and at least one member is a voter. This must be checked while
    /// decoding, because a member saves a newer configuration from a peer's handshake to its disk. If Raft rejected
    /// that configuration, the member could never start again.
    /// </summary>
    private static bool HasValidMembers(ClusterConfiguration configuration)
    {
        var members = configuration.Members;
        return members.DistinctBy(entry => entry.Id.Value).Count() == members.Count && configuration.Voters.Count > 0;
    }

    /// <summary>
    /// Writes what determines the state before the first log entry. The lowest bit of the first byte says whether a
    /// token hash follows, and the other bits count the levels above the first. A build that knows only the first
    /// level thus reads the clusters of that level, and refuses all others.
    /// </summary>
    private static void WriteInitialState(ByteWriter writer, int featureLevel, string adminTokenHash)
    {
        var hasAdmin = adminTokenHash.Length > 0 ? 1 : 0;
        writer.WriteByte((byte)(((featureLevel - FeatureLevel.Initial) << 1) | hasAdmin));
        writer.WriteBytes(Convert.FromHexString(adminTokenHash));
    }

    private static (int FeatureLevel, string AdminTokenHash) ReadInitialState(ref ByteReader reader)
    {
        var flags = reader.ReadByte();
        var featureLevel = FeatureLevel.Initial + (flags >> 1);
        if (featureLevel > OrdoModules.MaxFeatureLevel)
        {
            reader.MarkFailed();
        }

        var hasAdmin = (flags & 1) != 0;
        return (featureLevel, hasAdmin ? Convert.ToHexStringLower(reader.ReadBytes(AccessUser.TokenHashLength)) : "");
    }

    private static void WriteGuid(ByteWriter writer, Guid value) =>
        value.TryWriteBytes(writer.AppendSpan(GuidBytes), bigEndian: true, out _);

    private static Guid ReadGuid(ref ByteReader reader) =>
        reader.ReadBytes(GuidBytes) is { Length: GuidBytes } bytes ? new Guid(bytes, bigEndian: true) : Guid.Empty;
}
