using Grpc.Core;
using Ordo.Protocol;
using Ordo.Server.Features;
using Ordo.Server.Grpc;
using Ordo.StateMachine;

namespace Ordo.Server.Tests.Operations;

public sealed class CommandErrorsTests
{
    [Theory]
    [InlineData(CommandStatus.SequenceExhausted, "exhausted")]
    [InlineData(CommandStatus.LockNotHeld, "lock-not-held")]
    [InlineData(CommandStatus.RequestNumberReused, "request-number-reused")]
    [InlineData(CommandStatus.SessionWindowExceeded, "rejected")]
    public void Status_maps_to_its_error_code(CommandStatus status, string code)
    {
        var error = CommandErrors.FromResult(CommandResult.FromStatus(status), new NextIdsCommand("a"));
        Assert.Equal(code, ErrorTable.Get(error.Code).WireCode);
    }

    /// <summary>Each feature maps only its own statuses, so the compiler cannot detect a missing one.</summary>
    [Fact]
    public void Every_failed_command_status_maps_to_a_gRPC_status_and_message()
    {
        foreach (var status in Enum.GetValues<CommandStatus>().Except([CommandStatus.None, CommandStatus.Ok]))
        {
            ResultPayload? payload = status switch
            {
                CommandStatus.QuotaExceeded => new ExceededQuota(QuotaResource.Keys, QuotaScope.Cluster),
                CommandStatus.ConfigurationMismatch => new SettingMismatch(ResourceSetting.Step, "1", "2"),
                CommandStatus.SequenceDeleted => new DeletedSequence(NextId: 1),
                CommandStatus.SequenceSuspended => new SuspendedSequence(BackupTimeMs: 0, Exists: true),
                CommandStatus.InvalidNumber => new UnrecognizedNumber("x", "A-{id}"),
                CommandStatus.NumberTooFarAhead => new DistantNumber("A-99999999", "A-10000000"),
                CommandStatus.SeriesConflict => new ConflictingSeries("a", "A"),
                CommandStatus.NumberTooLong => new OverlongNumber("A-10", 3),
                CommandStatus.PeriodClosed => new ClosedPeriod(ClosedAtMs: 0),
                CommandStatus.PeriodNotClosed or CommandStatus.KeysStillRetained => new RetainedPeriod("2026", 0),
                CommandStatus.NumberVoided => new IssuedIds(1, 1),
                CommandStatus.NumberAlreadyVoided => new VoidedNumber(1, 0, new NumberTemplate(default, "", 1, "")),
                CommandStatus.OffsetMismatch or CommandStatus.OffsetBeyondEnd or CommandStatus.OffsetTrimmed =>
                    new NearestOffset(1),
                CommandStatus.EarlierDeadLetters => new NearestOffset(1),
                >= CommandStatus.NodeNotFound and <= CommandStatus.TooManyEphemerals => new FailedTreeOperation(0),
                _ => null,
            };
            Command command = status switch
            {
                CommandStatus.UserNotFound or CommandStatus.UserExists => new CreateUserCommand("user", default, []),
                CommandStatus.ConsumerNotFound => new DeleteConsumerCommand("g:x", "consumer"),
                _ when payload is FailedTreeOperation => new UpdateTreeCommand(
                    [new DeleteNode("/a")],
                    AclIdentity.Anyone
                ),
                _ => new NextIdsCommand("g:x"),
            };
            var error = CommandErrors.FromResult(CommandResult.FromStatus(status, payload), command).ToRpcException();
            Assert.True(
                error is { Status: { StatusCode: > StatusCode.Unknown, Detail.Length: > 0 }, Trailers.Count: > 0 },
                $"{status}: {error}"
            );
            Assert.DoesNotContain("/v1/", error.Status.Detail, StringComparison.Ordinal);
        }
    }
}
