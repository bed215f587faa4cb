using Google.Protobuf;
using Ordo.Client;
using Ordo.Client.Requests;
using Ordo.Protocol.V1;
using Ordo.Server.Operations;
using Ordo.StateMachine;
using Duration = Google.Protobuf.WellKnownTypes.Duration;
using NewMessage = Ordo.Protocol.V1.NewMessage;
using RetentionLimit = Ordo.Protocol.V1.RetentionLimit;
using TopicRetention = Ordo.Protocol.V1.TopicRetention;

namespace Ordo.Simulation;

/// <summary>
/// An application that writes through the state machine of the real .NET client, which numbers, merges and retries its
/// requests. It starts several writes at once and waits for all of them. Some create or remove its own sequences,
/// some are invalid, and some are canceled. Meanwhile, its session may be deleted or evicted, and it may start again as
/// a killed process would.
/// </summary>
internal sealed class SessionClient(SimulationWorld world, int number) : SimulatedClient(world, number)
{
    private const int MaxConcurrentWrites = 6;
    private const double InvalidChance = 0.05;
    private const double CancelChance = 0.05;

    private readonly List<NextRequest> _completedKeyedRequests = [];
    private SimulatedWriteDriver? _driver;
    private int _pendingCount;
    private int _keyCount;
    private int _scratchSequenceIndex;
    private bool _hasFailedWrite;

    protected override void SendNextRequest()
    {
        if (_driver is null || Random.Next(15) == 0)
        {
            _driver?.Kill();
            _driver = new SimulatedWriteDriver(World, Random, PickHost);
        }

        if (_driver.SessionId != 0 && Random.Next(30) == 0)
        {
            // The deletion races with the writes, as an eviction can.
            var deletion = new DeleteSessionCommand(_driver.SessionId);
            RetryLater(() => SendCommand(PickHost(), deletion, sessionRequestId: null, (_, _, _) => { }));
        }

        // The client merges neighboring requests of the same kind, so a burst mostly repeats one kind.
        var createWrite = PickKindOfWrite();
        _hasFailedWrite = false;
        _pendingCount = (int)Random.NextInRange(1, MaxConcurrentWrites);
        foreach (var _ in Enumerable.Range(0, _pendingCount))
        {
            Submit(Random.NextBool(0.8) ? createWrite() : PickKindOfWrite()());
        }
    }

    private void Submit(SimulatedWrite write)
    {
        var driver = _driver!;
        if (!IsStopping && Random.NextBool(CancelChance))
        {
            // Without a delay, the caller leaves its batch before that is sent.
            var delay = Random.NextBool(0.3)
                ? TimeSpan.Zero
                : Random.NextInRange(TimeSpan.Zero, TimeSpan.FromMilliseconds(5));
            World.EventQueue.ScheduleAfter(delay, () => driver.Cancel(write));
        }

        driver.Submit(write);
    }

    private void OnWriteEnded(SimulatedWrite write)
    {
        var failure = write.Failure;
        _hasFailedWrite |=
            failure is OrdoUnavailableException or OrdoOutcomeUnknownException or OperationCanceledException;
        if (failure is null && write.Request is NextRequest { HasIdempotencyKey: true } keyed)
        {
            _completedKeyedRequests.Add(keyed);
        }

        if (--_pendingCount > 0)
        {
            return;
        }

        if (IsStopping && _hasFailedWrite)
        {
            // The run converges only after an answer, which shows that the faults have not left the client stuck.
            _hasFailedWrite = false;
            _pendingCount = 1;
            RetryLater(() => _driver!.Submit(CreateWrite(new NextRequest { Name = PickSequenceName() })));
        }
        else
        {
            // After a long pause, the client acknowledges its last responses.
            var pause = Random.Next(40) == 0 ? TimeSpan.FromSeconds(2) : TimeSpan.Zero;
            World.EventQueue.ScheduleAfter(pause, ScheduleNextRequest);
        }
    }

    private Func<SimulatedWrite> PickKindOfWrite()
    {
        if (ShouldPublishThisTime)
        {
            return PickKindOfTopicWrite();
        }

        var name = PickSequenceName();
        var scratch = $"scratch-{ClientNumber}-{_scratchSequenceIndex}";
        switch (Random.Next(10))
        {
            case 0:
                return () =>
                    CreateWrite(
                        new CreateSequenceRequest
                        {
                            Name = PickScratchName(),
                            Start = Random.NextInRange(1, 1000),
                            Step = Random.NextInRange(1, 3),
                        }
                    );
            case 1:
                return () => CreateWrite(new NextRequest { Name = PickScratchName(), MustExist = true });
            case 2:
                _scratchSequenceIndex += Random.Next(2);
                return () => CreateWrite(new DeleteSequenceRequest { Name = PickScratchName(), Purge = true });
            case 3:
                return () => CreateWrite(new NextRequest { Name = name, Count = (uint)PickIdCount() });
            case 4:
                return () => CreateWrite(new NextRequest { Name = name });
            case 5 or 6:
                return () => CreateKeyedWrite(PickDocumentRequest());
            default:
                return () => CreateKeyedWrite(PickKeyedRequest(name));
        }

        // The calls of one burst overlap if their names differ, and must otherwise keep their order.
        string PickScratchName() => $"{scratch}-{Random.Next(3)}";
    }

    /// <summary>Sometimes repeats a request, so that a group mixes new keys and used ones.</summary>
    private NextRequest PickKeyedRequest(string name) =>
        Random.NextBool(0.15) && _completedKeyedRequests.FindLast(request => request.Name == name) is { } used
            ? used
            : new NextRequest { Name = name, IdempotencyKey = $"{ClientNumber}-{++_keyCount}" };

    /// <summary>The dates differ within a group, and belong to two years.</summary>
    private NextRequest PickDocumentRequest()
    {
        var request = PickKeyedRequest(DocumentNumberingClient.RegisterName);
        if (!request.HasDate)
        {
            string[] dates = ["2026-12-30", "2026-12-31", "2027-01-01", "2027-01-01"];
            request.Date = dates[Random.Next(dates.Length)];
            request.Reference = $"order-{_keyCount}";
            if (Random.NextBool(0.15))
            {
                request.Count = (uint)Random.NextInRange(2, 3);
            }
        }

        return request;
    }

    private SimulatedWrite CreateKeyedWrite(NextRequest request) =>
        Random.NextBool(InvalidChance)
            ? CreateWrite(new NextRequest(request) { IdempotencyKey = "" }, isInvalid: true)
            : CreateWrite(request);

    private Func<SimulatedWrite> PickKindOfTopicWrite() =>
        Random.Next(12) switch
        {
            0 when Random.NextBool(0.5) => () => CreateRetentionUpdate(ShortLivedTopicName),
            0 => () => CreateWrite(new CreateTopicRequest { Name = ShortLivedTopicName, Retention = PickLimits() }),
            1 => () => CreateWrite(new DeleteTopicRequest { Name = ShortLivedTopicName }),
            2 => () => CreateRetentionUpdate(RetentionTopicName),
            < 7 => () => CreatePublication(ShortLivedTopicName),
            _ => () => CreatePublication(RetentionTopicName),
        };

    private TopicRetention PickLimits()
    {
        var (maxMessages, maxBytes, maxAgeMs) = PickRetention();
        return new TopicRetention
        {
            MaxMessages = maxMessages,
            MaxBytes = maxBytes,
            MaxAge = maxAgeMs == 0 ? null : Duration.FromTimeSpan(TimeSpan.FromMilliseconds(maxAgeMs)),
        }.WithoutEmptyFields();
    }

    /// <summary>Replaces all limits of a topic.</summary>
    private SimulatedWrite CreateRetentionUpdate(string topic)
    {
        var limits = PickLimits();
        (RetentionLimit Limit, bool IsSet)[] fields =
        [
            (RetentionLimit.MaxMessages, limits.HasMaxMessages),
            (RetentionLimit.MaxBytes, limits.HasMaxBytes),
            (RetentionLimit.MaxAge, limits.MaxAge is not null),
        ];
        var unset = fields.Where(field => !field.IsSet).Select(field => field.Limit);
        return CreateWrite(
            new UpdateTopicRequest
            {
                Name = topic,
                Retention = limits,
                Clear = { unset },
            }
        );
    }

    /// <summary>
    /// Makes some publications conditional on the topic's current next offset. Such a request is rejected if another
    /// publication to the topic is applied first.
    /// </summary>
    private SimulatedWrite CreatePublication(string topic)
    {
        var messages = GeneratePublishCommand(topic)
            .Messages.Select(message => new NewMessage
            {
                Data = ByteString.CopyFrom(message.Data.Span),
                ContentType = message.ContentType,
                Headers = { message.Headers?.ToDictionary() ?? [] },
            });
        var request = new PublishRequest { Name = topic, Messages = { messages } };
        if (Random.Next(4) == 0)
        {
            request.ExpectedOffset = World.Checkers.TopicOffsetChecker.GetNextOffset(topic);
        }

        var isInvalid = Random.NextBool(InvalidChance);
        if (isInvalid)
        {
            request.Messages[0].ContentType = new string('x', ProtocolLimits.MaxContentTypeLength + 1);
        }

        return CreateWrite(request, isInvalid);
    }

    private SimulatedWrite CreateWrite(IMessage request, bool isInvalid = false) =>
        new(World, request, PickReader(request), timeout: 2 * PickRequestTimeout(), OnWriteEnded)
        {
            IsInvalid = isInvalid,
        };

    /// <summary>A call for one result can also use the method for several, such as <c>NextNumbersAsync</c>.</summary>
    private Func<ReplyShare, object?> PickReader(IMessage request) =>
        (request, Random.NextBool(0.3)) switch
        {
            (NextRequest { HasDate: true, HasCount: false }, true) => share => share.ToNumber(),
            (NextRequest { HasDate: true }, _) => share => share.ToNumbers(),
            (NextRequest { HasCount: false }, true) => share => share.FirstId,
            (NextRequest, _) => share => share.ToIdRange(),
            (PublishRequest { Messages.Count: 1 }, true) => share => share.FirstOffset,
            (PublishRequest, _) => share => share.ToOffsetRange(),
            _ => _ => null,
        };
}
