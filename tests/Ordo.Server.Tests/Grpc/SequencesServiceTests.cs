using Google.Protobuf;
using Grpc.Core;
using Ordo.Protocol.V1;
using Ordo.Server.Grpc;
using Ordo.Server.Operations;
using Ordo.Server.Tests.Hosting;
using Ordo.StateMachine;
using SessionRequest = Ordo.Protocol.V1.SessionRequest;

namespace Ordo.Server.Tests.Grpc;

/// <summary>Tests the gRPC Sequences service against its definition in proto/ordo/v1.</summary>
public sealed class SequencesServiceTests(SingleMemberFixture member) : IClassFixture<SingleMemberFixture>
{
    private const string SequencesServicePath = "/ordo.v1.Sequences/";

    private readonly RawGrpcClient _rawGrpcClient = new(member);

    [Fact]
    public async Task Ids_are_consecutive_and_a_retry_with_the_same_key_replays_them()
    {
        Assert.Equal((1, 1, 1), GetFirstLastAndStep(await CallNextRpcAsync(new NextRequest { Name = "g:a" })));
        var keyed = await CallNextRpcAsync(
            new NextRequest
            {
                Name = "g:a",
                Count = 5,
                Key = "k",
            }
        );
        Assert.Equal((2, 6, 1), GetFirstLastAndStep(keyed));
        Assert.True(keyed.KeyExpiresMs > 0 && !keyed.Replayed);
        var retried = await CallNextRpcAsync(
            new NextRequest
            {
                Name = "g:a",
                Count = 5,
                Key = "k",
            }
        );
        Assert.Equal((2, 6, true), (retried.First, retried.Last, retried.Replayed));
        Assert.Equal(
            (2, 6, 1),
            GetFirstLastAndStep(
                await _rawGrpcClient.CallUnaryAsync<NextReply>(
                    SequencesServicePath + "GetKey",
                    new GetKeyRequest { Name = "g:a", Key = "k" }
                )
            )
        );
        var reused = await _rawGrpcClient.CallAsync(
            SequencesServicePath + "Next",
            new NextRequest { Name = "g:a", Key = "k" }
        );
        Assert.Equal((int)StatusCode.FailedPrecondition, reused.StatusCode);
    }

    [Fact]
    public async Task Creates_gets_lists_updates_and_removes_a_sequence()
    {
        var created = await _rawGrpcClient.CallUnaryAsync<Sequence>(
            SequencesServicePath + "Create",
            new CreateRequest
            {
                Name = "g:made",
                Start = 10,
                Step = 5,
            }
        );
        Assert.Equal(
            new Sequence
            {
                Name = "g:made",
                Start = 10,
                Step = 5,
                Last = 5,
                KeyRetentionMs = 604_800_000,
            },
            created
        );
        Assert.True(
            (
                await _rawGrpcClient.CallUnaryAsync<Sequence>(
                    SequencesServicePath + "Create",
                    new CreateRequest
                    {
                        Name = "g:made",
                        Start = 10,
                        Step = 5,
                    }
                )
            ).Existed
        );
        Assert.Equal(
            (10, 15, 5),
            GetFirstLastAndStep(await CallNextRpcAsync(new NextRequest { Name = "g:made", Count = 2 }))
        );
        foreach (var level in new[] { ReadLevel.Linearizable, ReadLevel.Local })
        {
            var fetched = await _rawGrpcClient.CallUnaryAsync<Sequence>(
                SequencesServicePath + "Get",
                new GetRequest { Name = "g:made", Level = level }
            );
            Assert.Equal((10, 15), (fetched.Start, fetched.Last));
            var listed = await _rawGrpcClient.CallUnaryAsync<ListReply>(
                SequencesServicePath + "List",
                new ListRequest
                {
                    After = "g:m",
                    Limit = 1,
                    Level = level,
                }
            );
            Assert.Equal(fetched, Assert.Single(listed.Sequences));
        }

        var changed = await _rawGrpcClient.CallUnaryAsync<Sequence>(
            SequencesServicePath + "SetKeyRetention",
            new SetKeyRetentionRequest { Name = "g:made", KeyRetentionMs = 1000 }
        );
        Assert.Equal(new Sequence(created) { Last = 15, KeyRetentionMs = 1000 }, changed);
        await _rawGrpcClient.CallUnaryAsync<RemoveReply>(
            SequencesServicePath + "Remove",
            new RemoveRequest { Name = "g:made" }
        );
        Assert.Equal(
            (int)StatusCode.NotFound,
            (
                await _rawGrpcClient.CallAsync(SequencesServicePath + "Remove", new RemoveRequest { Name = "g:made" })
            ).StatusCode
        );
    }

    [Fact]
    public async Task Repeated_session_request_is_applied_once()
    {
        var session = (
            await _rawGrpcClient.CallUnaryAsync<OpenSessionReply>(
                SequencesServicePath + "OpenSession",
                new OpenSessionRequest()
            )
        ).SessionId;
        var request = new NextRequest
        {
            Name = "g:s",
            Session = new SessionRequest
            {
                SessionId = session,
                Number = 1,
                LowestPending = 1,
            },
        };
        var first = await CallNextRpcAsync(request);
        var retried = await CallNextRpcAsync(request);
        Assert.Equal(first, retried);
        await _rawGrpcClient.CallUnaryAsync<CloseSessionReply>(
            SequencesServicePath + "CloseSession",
            new CloseSessionRequest { SessionId = session }
        );
        Assert.Equal(
            (int)StatusCode.FailedPrecondition,
            (await _rawGrpcClient.CallAsync(SequencesServicePath + "Next", request)).StatusCode
        );
    }

    public static TheoryData<string, IMessage, StatusCode, string> RejectedRequestTestCases =>
        new()
        {
            {
                "Next",
                new NextRequest { Name = "a b" },
                StatusCode.InvalidArgument,
                "invalid"
            },
            {
                "Next",
                new NextRequest { Name = "g:x", Count = 100_001 },
                StatusCode.InvalidArgument,
                "invalid"
            },
            {
                "Next",
                new NextRequest { Name = "g:x", Count = uint.MaxValue },
                StatusCode.InvalidArgument,
                "invalid"
            },
            {
                "Next",
                new NextRequest { Name = "g:x", Key = "a key" },
                StatusCode.InvalidArgument,
                "invalid"
            },
            {
                "Next",
                new NextRequest { Name = "g:x", Session = new SessionRequest() },
                StatusCode.InvalidArgument,
                "invalid"
            },
            {
                "Next",
                new NextRequest { Name = "g:nobody", MustExist = true },
                StatusCode.NotFound,
                "sequence-not-found"
            },
            {
                "SetKeyRetention",
                new SetKeyRetentionRequest { Name = "g:x" },
                StatusCode.InvalidArgument,
                "invalid"
            },
            {
                "SetKeyRetention",
                new SetKeyRetentionRequest { Name = "g:nobody", KeyRetentionMs = 1000 },
                StatusCode.NotFound,
                "sequence-not-found"
            },
            {
                "Create",
                new CreateRequest { Name = "g:x", Start = -1 },
                StatusCode.InvalidArgument,
                "invalid"
            },
            {
                "Create",
                new CreateRequest { Name = "g:x", Step = -1 },
                StatusCode.InvalidArgument,
                "invalid"
            },
            {
                "Get",
                new GetRequest { Name = "g:nobody" },
                StatusCode.NotFound,
                "sequence-not-found"
            },
            {
                "Get",
                new GetRequest { Name = "g:x", Level = (ReadLevel)7 },
                StatusCode.InvalidArgument,
                "invalid"
            },
            {
                "List",
                new ListRequest { Limit = 1001 },
                StatusCode.InvalidArgument,
                "invalid"
            },
            {
                "List",
                new ListRequest { After = "a b" },
                StatusCode.InvalidArgument,
                "invalid"
            },
            {
                "GetKey",
                new GetKeyRequest { Name = "g:nobody", Key = "k" },
                StatusCode.NotFound,
                "not-found"
            },
            {
                "CloseSession",
                new CloseSessionRequest { SessionId = 4711 },
                StatusCode.NotFound,
                "session-not-found"
            },
        };

    [Theory]
    [MemberData(nameof(RejectedRequestTestCases), DisableDiscoveryEnumeration = true)]
    public async Task Rejected_request_returns_a_status_a_reason_and_a_message(
        string method,
        IMessage request,
        StatusCode expected,
        string reason
    )
    {
        var result = await _rawGrpcClient.CallAsync(SequencesServicePath + method, request);
        Assert.Equal(((int)expected, reason), (result.StatusCode, result.OrdoReasonTrailer));
        Assert.NotEmpty(result.StatusDetail);
        Assert.Empty(result.ResponseMessages);
    }

    [Fact]
    public async Task Mismatched_create_and_exhaustion_have_distinct_status_codes()
    {
        await _rawGrpcClient.CallUnaryAsync<Sequence>(
            SequencesServicePath + "Create",
            new CreateRequest { Name = "g:end", Start = long.MaxValue - 1 }
        );
        Assert.Equal(
            (int)StatusCode.AlreadyExists,
            (
                await _rawGrpcClient.CallAsync(
                    SequencesServicePath + "Create",
                    new CreateRequest { Name = "g:end", Start = 1 }
                )
            ).StatusCode
        );
        Assert.Equal(
            (int)StatusCode.OutOfRange,
            (
                await _rawGrpcClient.CallAsync(
                    SequencesServicePath + "Next",
                    new NextRequest { Name = "g:end", Count = 3 }
                )
            ).StatusCode
        );
    }

    [Fact]
    public async Task Stream_returns_a_separate_result_for_each_item()
    {
        var result = await _rawGrpcClient.CallAsync(
            SequencesServicePath + "NextStream",
            new NextFrame
            {
                Items =
                {
                    new NextItem { Number = 7, Name = "g:stream" },
                    new NextItem
                    {
                        Number = 8,
                        Name = "g:stream",
                        Count = 10,
                    },
                },
            },
            new NextFrame
            {
                Items =
                {
                    new NextItem { Number = 9, Name = "bad name" },
                    new NextItem
                    {
                        Number = 10,
                        Name = "g:none",
                        MustExist = true,
                    },
                },
            },
            new NextFrame(),
            new NextFrame
            {
                Items =
                {
                    new NextItem
                    {
                        Number = 11,
                        Name = "g:stream",
                        Key = "k",
                    },
                    new NextItem
                    {
                        Number = 12,
                        Name = "g:stream",
                        Key = "k",
                    },
                },
            }
        );
        Assert.Equal(0, result.StatusCode);
        var items = result
            .ResponseMessages.SelectMany(message => NextReplyFrame.Parser.ParseFrom(message).Items)
            .ToDictionary(item => item.Number);
        Assert.Equal((IEnumerable<ulong>)[7, 8, 9, 10, 11, 12], items.Keys.Order());
        Assert.Equal((0, 1, 1), (items[7].Code, items[7].First, items[7].Last));
        Assert.Equal((2, 11, 1), (items[8].First, items[8].Last, items[8].Step));
        Assert.Equal(((int)StatusCode.InvalidArgument, (int)StatusCode.NotFound), (items[9].Code, items[10].Code));
        Assert.All([items[9], items[10]], item => Assert.NotEmpty(item.Detail));
        Assert.Equal(["invalid", "sequence-not-found"], [items[9].Reason, items[10].Reason]);
        Assert.Equal((12, 12, true), (items[11].First, items[12].First, items[11].Replayed ^ items[12].Replayed));
    }

    [Fact]
    public async Task Stream_responds_to_every_rejected_item_with_a_maximum_length_name()
    {
        var frames = Enumerable
            .Range(0, 100)
            .Select(frame => new NextFrame
            {
                Items =
                {
                    Enumerable
                        .Range(0, 200)
                        .Select(item => new NextItem
                        {
                            Number = (ulong)((frame * 200) + item),
                            Name = new string('n', 200),
                            MustExist = true,
                        }),
                },
            });
        var result = await _rawGrpcClient.CallAsync(SequencesServicePath + "NextStream", [.. frames]);
        var items = result
            .ResponseMessages.SelectMany(message => NextReplyFrame.Parser.ParseFrom(message).Items)
            .ToList();
        Assert.Equal((0, 20_000), (result.StatusCode, items.DistinctBy(item => item.Number).Count()));
        Assert.All(items, item => Assert.Equal((int)StatusCode.NotFound, item.Code));
    }

    [Fact]
    public void Every_failed_command_status_maps_to_a_gRPC_status_and_message()
    {
        foreach (var status in Enum.GetValues<CommandStatus>().Except([CommandStatus.None, CommandStatus.Ok]))
        {
            ResultPayload? payload = status switch
            {
                CommandStatus.QuotaExceeded => new ExceededQuota(QuotaResource.Keys, QuotaScope.Cluster),
                CommandStatus.ConfigurationMismatch => new SettingMismatch(ResourceSetting.Step, "1", "2"),
                CommandStatus.SequenceRemoved => new RemovedSequence(NextId: 1),
                CommandStatus.SequenceSuspended => new SuspendedSequence(BackupTimeMs: 0, Exists: true),
                CommandStatus.InvalidNumber => new UnrecognizedNumber("x", "A-{id}"),
                CommandStatus.NumberTooFarAhead => new DistantNumber("A-99999999", "A-10000000"),
                CommandStatus.SeriesConflict => new ConflictingSeries("a", "A"),
                CommandStatus.NumberTooLong => new OverlongNumber("A-10", 3),
                CommandStatus.PeriodClosed => new ClosedPeriod(ClosedAtMs: 0),
                CommandStatus.NumberVoided => new IssuedIds(1, 1),
                CommandStatus.NumberAlreadyVoided => new VoidedNumber(1, 0, new NumberTemplate(default, "", 1, "")),
                CommandStatus.OffsetMismatch or CommandStatus.OffsetBeyondEnd or CommandStatus.OffsetTrimmed =>
                    new NearestOffset(1),
                >= CommandStatus.NodeNotFound and <= CommandStatus.TooManyEphemerals => new FailedTreeOperation(0),
                _ => null,
            };
            Command command = status switch
            {
                CommandStatus.UserNotFound => new SetAccessCommand("user", default, []),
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

    [Fact]
    public async Task Stream_of_many_frames_has_no_lost_or_duplicate_items()
    {
        const int FrameCount = 200;
        const int ItemsPerFrame = 100;
        var frames = Enumerable
            .Range(0, FrameCount)
            .Select(frame => new NextFrame
            {
                Items =
                {
                    Enumerable
                        .Range(0, ItemsPerFrame)
                        .Select(item => new NextItem
                        {
                            Number = (ulong)((frame * ItemsPerFrame) + item + 1),
                            Name = "g:many",
                        }),
                },
            });
        var result = await _rawGrpcClient.CallAsync(SequencesServicePath + "NextStream", [.. frames]);
        var items = result
            .ResponseMessages.SelectMany(message => NextReplyFrame.Parser.ParseFrom(message).Items)
            .ToList();
        Assert.All(items, item => Assert.Equal((0, (long)item.Number), (item.Code, item.First)));
        Assert.Equal(FrameCount * ItemsPerFrame, items.DistinctBy(item => item.Number).Count());
        Assert.Equal(FrameCount * ItemsPerFrame, items.Count);
    }

    [Fact]
    public async Task Describe_returns_the_cluster_id_leader_and_members()
    {
        var cluster = await _rawGrpcClient.CallUnaryAsync<DescribeReply>(
            "/ordo.v1.Cluster/Describe",
            new DescribeRequest()
        );
        Assert.Equal((1u, 1u), (cluster.Leader, cluster.ResponderId));
        Assert.NotEqual(Guid.Empty, Guid.Parse(cluster.ClusterId));
        Assert.Equal(
            ("leader", true, 1u),
            (cluster.Members.Single().Role, cluster.Members.Single().Voter, cluster.Members.Single().Id)
        );
    }

    private Task<NextReply> CallNextRpcAsync(NextRequest request) =>
        _rawGrpcClient.CallUnaryAsync<NextReply>(SequencesServicePath + "Next", request);

    private static (long First, long Last, long Step) GetFirstLastAndStep(NextReply reply) =>
        (reply.First, reply.Last, reply.Step);
}
