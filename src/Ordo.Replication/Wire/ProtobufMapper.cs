using Google.Protobuf;
using Ordo.Primitives;
using Ordo.Raft;
using Ordo.Replication.Wire.Protobuf;
using Ordo.StateMachine;

namespace Ordo.Replication.Wire;

/// <summary>Converts between the messages in <c>peer.proto</c> and the records that the member uses.</summary>
/// <remarks>
/// Protobuf checks only the syntax, and a peer may be hostile. Each conversion from a message therefore checks every
/// value that has a range, and returns null if one is invalid.
/// </remarks>
internal static class ProtobufMapper
{
    private const int GuidBytes = 16;

    public static void Write(ByteWriter writer, IMessage message) =>
        message.WriteTo(writer.AppendSpan(message.CalculateSize()));

    /// <summary>Parses a message, ignoring unknown fields. Returns null if the bytes are not valid protobuf.</summary>
    public static T? TryParse<T>(MessageParser<T> parser, ReadOnlySpan<byte> bytes)
        where T : class, IMessage<T>
    {
        try
        {
            return parser.WithDiscardUnknownFields(true).ParseFrom(bytes);
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    public static HandshakeMessage ToMessage(Handshake handshake)
    {
        var configuration = new ByteWriter();
        ClusterConfigurationCodec.Write(
            configuration,
            WithInitialLevel(handshake.SenderConfiguration, FeatureLevel.Initial)
        );
        return new HandshakeMessage
        {
            From = (uint)handshake.From.Value,
            FromGeneration = (uint)handshake.From.Generation,
            To = (uint)handshake.To.Value,
            DirectoryId = ToBytes(handshake.DirectoryId),
            Configuration = ByteString.CopyFrom(configuration.WrittenSpan),
            InitialFeatureLevel = (uint)(handshake.SenderConfiguration?.InitialFeatureLevel ?? 0),
            LastSeenReceiverIncarnation = handshake.LastSeenReceiverIncarnation is { } seen ? ToMessage(seen) : null,
            IsRolledBack = handshake.IsSenderRolledBack,
            IsDirectoryCorrupt = handshake.IsSenderDirectoryCorrupt,
            MaxFeatureLevel = (uint)handshake.MaxFeatureLevel,
            PeerAddress = handshake.PeerAddress,
            ApiAddress = handshake.ApiAddress,
            SupportsTls = handshake.SenderSupportsTls,
            ServerVersion = handshake.ServerVersion,
            MaxBudgetBytes = handshake.MaxBudgetBytes,
            MaxDiskBudgetBytes = handshake.MaxDiskBudgetBytes,
            InitializationReport = handshake.InitializationReport is { } report ? ToMessage(report) : null,
            OfferedProposal = ToBytes(handshake.OfferedProposal),
            IsSnapshotTransfer = handshake.IsSnapshotTransfer,
            Exposure = (int)handshake.Exposure,
        };
    }

    public static Handshake? ToHandshake(HandshakeMessage? message)
    {
        if (
            message
            is not {
                From: <= MemberId.MaxValue,
                FromGeneration: <= IncarnationRecord.MaxGeneration,
                To: <= MemberId.MaxValue,
                MaxFeatureLevel: <= byte.MaxValue,
                InitialFeatureLevel: <= ClusterConfigurationCodec.MaxInitialFeatureLevel,
                MaxBudgetBytes: >= 0 and <= MemoryBudget.MaxBytes,
                MaxDiskBudgetBytes: >= 0 and <= DiskBudget.MaxBytes,
                DirectoryId.Length: GuidBytes,
            }
        )
        {
            return null;
        }

        var reader = new ByteReader(message.Configuration.Span);
        var configuration = ClusterConfigurationCodec.Read(ref reader);
        var report = ToReport(message.InitializationReport);
        var isReportInvalid = report is null && message.InitializationReport is not null;
        if (!reader.IsFullyConsumed || isReportInvalid || !TryReadProposal(message.OfferedProposal, out var offered))
        {
            return null;
        }

        return new Handshake(
            new MemberId((int)message.From, (int)message.FromGeneration),
            new MemberId((int)message.To),
            ToGuid(message.DirectoryId),
            WithInitialLevel(configuration, Math.Max((int)message.InitialFeatureLevel, FeatureLevel.Initial))
        )
        {
            LastSeenReceiverIncarnation = message.LastSeenReceiverIncarnation is { } seen ? ToRecord(seen) : null,
            IsSenderRolledBack = message.IsRolledBack,
            IsSenderDirectoryCorrupt = message.IsDirectoryCorrupt,
            MaxFeatureLevel = (int)message.MaxFeatureLevel,
            PeerAddress = message.PeerAddress,
            ApiAddress = message.ApiAddress,
            SenderSupportsTls = message.SupportsTls,
            ServerVersion = message.ServerVersion,
            MaxBudgetBytes = message.MaxBudgetBytes,
            MaxDiskBudgetBytes = message.MaxDiskBudgetBytes,
            InitializationReport = report,
            OfferedProposal = offered,
            IsSnapshotTransfer = message.IsSnapshotTransfer,
            Exposure = (MemberExposure)message.Exposure,
        };
    }

    private static ClusterConfiguration? WithInitialLevel(ClusterConfiguration? configuration, int level) =>
        configuration is null ? null : configuration with { InitialFeatureLevel = level };

    public static StatusMessage ToMessage(MemberStatus status)
    {
        var message = new StatusMessage
        {
            Role = (StatusMessage.Types.Role)status.Role,
            AppliedIndex = status.AppliedIndex.Value,
            ClusterTimeMs = status.ClusterTimeReport.ClusterTimeMs,
            IsClusterTimeConfirmed = status.ClusterTimeReport.IsConfirmedByLeader,
            LastFlushedRecord = ToMessage(status.LastFlushedRecord),
            ContentHash = status.StateHash.ContentHash,
            ResultChainHash = status.StateHash.ResultChainHash,
            MaxBudgetBytes = status.MaxBudgetBytes,
            FlushTimeMicroseconds = uint.CreateSaturating(status.FlushTime.TotalMicroseconds),
            MinCapacityBytes = status.MinCapacityBytes,
            MaxDiskBudgetBytes = status.MaxDiskBudgetBytes,
            IsAwaitingRepair = status.IsAwaitingRepair,
            IsDiskSpaceLow = status.IsDiskSpaceLow,
            IsHistoryNearlyFull = status.IsHistoryNearlyFull,
            Term = status.Term.Value,
            Problem = status.Problem ?? "",
            StoredIndex = status.StoredIndex.Value,
            SnapshotTransfer = status.SnapshotTransfer is var (received, total)
                ? new SnapshotTransferMessage { ReceivedBytes = received, TotalBytes = total }
                : null,
            BackupConfirmedAt = status.Host.BackupConfirmedAt,
            CertificateExpiresAt = status.Host.CertificateExpiresAt,
        };
        if (status.Host.FreeDiskBytes is { } freeDiskBytes)
        {
            message.FreeDiskBytes = freeDiskBytes;
        }

        return message;
    }

    public static MemberStatus? ToStatus(StatusMessage? message)
    {
        if (message is not { AppliedIndex: >= 0, LastFlushedRecord: not null } || !Enum.IsDefined(message.Role))
        {
            return null;
        }

        var transfer = message.SnapshotTransfer;
        var isTransferInvalid = transfer?.ReceivedBytes < 0 || transfer?.ReceivedBytes > transfer?.TotalBytes;
        var areBudgetsValid =
            MemoryBudget.IsValid(message.MaxBudgetBytes) && DiskBudget.IsValid(message.MaxDiskBudgetBytes);
        if (!areBudgetsValid || message.StoredIndex < 0 || message.Term < 0 || isTransferInvalid)
        {
            return null;
        }

        return new MemberStatus(
            (ConsensusRole)message.Role,
            new LogIndex(message.AppliedIndex),
            new ClusterTimeReport(message.ClusterTimeMs, message.IsClusterTimeConfirmed),
            ToRecord(message.LastFlushedRecord),
            new StateHash(message.ContentHash, message.ResultChainHash),
            message.MaxBudgetBytes,
            TimeSpan.FromMicroseconds(message.FlushTimeMicroseconds)
        )
        {
            MinCapacityBytes = message.MinCapacityBytes,
            MaxDiskBudgetBytes = message.MaxDiskBudgetBytes,
            IsAwaitingRepair = message.IsAwaitingRepair,
            IsDiskSpaceLow = message.IsDiskSpaceLow,
            IsHistoryNearlyFull = message.IsHistoryNearlyFull,
            Term = new Term(message.Term),
            Problem = message.Problem.Length == 0 ? null : message.Problem,
            StoredIndex = new LogIndex(message.StoredIndex),
            Host = new HostStatus(
                message.HasFreeDiskBytes ? message.FreeDiskBytes : null,
                message.BackupConfirmedAt,
                message.CertificateExpiresAt
            ),
            SnapshotTransfer = transfer is null ? null : new(transfer.ReceivedBytes, transfer.TotalBytes),
        };
    }

    public static MembershipRequestMessage ToMessage(ForwardedMembershipRequest forwarded) =>
        new()
        {
            Id = forwarded.Id,
            PrincipalKind = (int)forwarded.Principal.Kind,
            CredentialId = forwarded.Principal.CredentialId,
            Subject = forwarded.Principal.Subject ?? "",
            Kind = (int)forwarded.Request.Kind,
            Member = forwarded.Request.MemberNumber,
            Address = forwarded.Request.Address,
        };

    public static ForwardedMembershipRequest? ToMembershipRequest(MembershipRequestMessage? message)
    {
        if (message is not { Member: >= 0 and <= MemberId.MaxValue, PrincipalKind: >= 0 and <= byte.MaxValue })
        {
            return null;
        }

        var subject = message.Subject.Length > 0 ? message.Subject : null;
        var principal = new Principal((PrincipalKind)message.PrincipalKind, message.CredentialId, subject);
        var request = new MembershipRequest((MembershipRequestKind)message.Kind, message.Member, message.Address);
        return principal.IsValid && Enum.IsDefined(request.Kind)
            ? new ForwardedMembershipRequest(message.Id, principal, request)
            : null;
    }

    public static MembershipReplyMessage ToMessage(MembershipReply reply)
    {
        var message = new MembershipReplyMessage { Id = reply.Id, Member = reply.MemberNumber };
        if (reply.Failure is { } failure)
        {
            message.FailureKind = (int)failure.Kind;
            message.FailureReason = failure.Reason;
        }

        return message;
    }

    public static MembershipReply? ToMembershipReply(MembershipReplyMessage? message)
    {
        if (message is not { Member: >= 0 } || !Enum.IsDefined((FailureKind)message.FailureKind))
        {
            return null;
        }

        var failure = new Failure((FailureKind)message.FailureKind, message.FailureReason);
        return new MembershipReply(message.Id, message.Member, message.HasFailureKind ? failure : null);
    }

    public static ForwardRejectedMessage ToMessage(ForwardRejected rejection) =>
        new()
        {
            Incarnation = rejection.Incarnation,
            Attempt = rejection.Attempt,
            ExpectedCommandNumber = rejection.ExpectedCommandNumber,
            HasMissingCommands = rejection.HasMissingCommands,
            Reason = rejection.Reason ?? "",
        };

    public static ForwardRejected? ToForwardRejected(ForwardRejectedMessage? message)
    {
        if (message is null)
        {
            return null;
        }

        var reason = message.Reason.Length > 0 ? message.Reason : null;
        return new ForwardRejected(
            message.Incarnation,
            message.Attempt,
            message.ExpectedCommandNumber,
            message.HasMissingCommands,
            reason
        );
    }

    private static InitializationReportMessage ToMessage(InitializationReport report) =>
        new()
        {
            Settings = report.Settings,
            AdminTokenHash = report.AdminTokenHash,
            AcceptedProposal = ToBytes(report.AcceptedProposal),
            Refusal = report.Refusal ?? "",
            WaitReason = report.WaitReason ?? "",
        };

    private static InitializationReport? ToReport(InitializationReportMessage? message)
    {
        if (message is null || !TryReadProposal(message.AcceptedProposal, out var accepted))
        {
            return null;
        }

        var refusal = message.Refusal.Length > 0 ? message.Refusal : null;
        var waitReason = message.WaitReason.Length > 0 ? message.WaitReason : null;
        return new InitializationReport(message.Settings, message.AdminTokenHash, accepted, refusal, waitReason);
    }

    private static ByteString ToBytes(ClusterProposal? proposal)
    {
        var writer = new ByteWriter();
        ClusterConfigurationCodec.WriteProposal(writer, proposal);
        return ByteString.CopyFrom(writer.WrittenSpan);
    }

    private static bool TryReadProposal(ByteString bytes, out ClusterProposal? proposal)
    {
        var reader = new ByteReader(bytes.Span);
        proposal = ClusterConfigurationCodec.ReadProposal(ref reader);
        return reader.IsFullyConsumed;
    }

    private static IncarnationMessage ToMessage(IncarnationRecord record) =>
        new() { Incarnation = record.Incarnation, RecordNumber = record.RecordNumber };

    private static IncarnationRecord ToRecord(IncarnationMessage message) =>
        new(message.Incarnation, message.RecordNumber);

    private static ByteString ToBytes(Guid id) => ByteString.CopyFrom(id.ToByteArray(bigEndian: true));

    private static Guid ToGuid(ByteString bytes) => new(bytes.Span, bigEndian: true);
}
