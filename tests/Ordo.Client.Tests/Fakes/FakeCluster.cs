using System.Collections.Concurrent;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Ordo.Protocol;
using Ordo.Protocol.V1;

namespace Ordo.Client.Tests.Fakes;

/// <summary>
/// A minimal model of a cluster, with sequences and sessions that deduplicate requests. The fake members share one
/// instance, and tests compare a client's results with the IDs that it has issued.
/// </summary>
internal sealed class FakeCluster
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, Sequence> _sequencesByName = [];
    private readonly Dictionary<ulong, Dictionary<ulong, ResponseItem>> _repliesBySessionId = [];
    private readonly Dictionary<(ulong Session, ulong Number), ulong> _nonces = [];
    private ulong _nextSessionId = 1;
    private ulong _lastLeaseId;
    private ulong _lastToken;

    public Guid ClusterId { get; set; } = Guid.NewGuid();

    /// <summary>Whether the cluster has been initialized. Until then, its members report no cluster ID.</summary>
    public bool IsInitialized { get; set; } = true;

    /// <summary>The leader that all members report, or 0 for none.</summary>
    public int LeaderId { get; set; } = 1;

    /// <summary>A member that the others report with an older term, as if it had missed an election.</summary>
    public int StaleMemberId { get; set; }

    public ConcurrentBag<FakeMember> Members { get; } = [];

    /// <summary>The open leases by ID. These leases never expire.</summary>
    public ConcurrentDictionary<ulong, Lease> Leases { get; } = new();

    /// <summary>The lowest pending request numbers that idle sessions have reported.</summary>
    public ConcurrentDictionary<ulong, ulong> AcknowledgedNumbersBySessionId { get; } = new();

    public int OpenSessionCount
    {
        get
        {
            lock (_lock)
            {
                return _repliesBySessionId.Count;
            }
        }
    }

    public Lease CreateLease(Duration ttl)
    {
        var id = Interlocked.Increment(ref _lastLeaseId);
        return Leases[id] = new Lease { Id = id, Ttl = ttl };
    }

    public ulong OpenSession()
    {
        lock (_lock)
        {
            _repliesBySessionId.Add(_nextSessionId, []);
            return _nextSessionId++;
        }
    }

    public bool EndSession(ulong id)
    {
        lock (_lock)
        {
            return _repliesBySessionId.Remove(id);
        }
    }

    public void EndAllSessions()
    {
        lock (_lock)
        {
            _repliesBySessionId.Clear();
        }
    }

    public long GetIssuedIdCount(string name)
    {
        lock (_lock)
        {
            return _sequencesByName.TryGetValue(name, out var sequence)
                ? ((sequence.LastId - sequence.Start) / sequence.Step) + 1
                : 0;
        }
    }

    /// <summary>Applies a request, or returns the stored reply if the request is a retry.</summary>
    public ResponseItem ApplyStreamRequest(ulong session, ulong lowestPending, RequestItem item)
    {
        lock (_lock)
        {
            if (!_repliesBySessionId.TryGetValue(session, out var responses))
            {
                return CreateErrorReply(item, OrdoErrorCode.SessionNotFound);
            }

            Assert.True(
                item.RequestNumber >= lowestPending && item.RequestNumber - lowestPending < 1024,
                $"Request number {item.RequestNumber} is outside the window that starts at {lowestPending}."
            );
            if (!responses.TryGetValue(item.RequestNumber, out var response))
            {
                response = responses[item.RequestNumber] = Execute(item);
                response.RequestNumber = item.RequestNumber;
                _nonces[(session, item.RequestNumber)] = item.Nonce;
            }

            var isSameRequest = _nonces[(session, item.RequestNumber)] == item.Nonce;
            return isSameRequest ? response : CreateErrorReply(item, OrdoErrorCode.RequestNumberReused);
        }
    }

    /// <summary>Applies a write, and asserts that its session has not used the request number before.</summary>
    public T ApplyWriteOnceInSession<T>(SessionRequest request, Func<T> write)
    {
        lock (_lock)
        {
            if (!_repliesBySessionId.TryGetValue(request.SessionId, out var responses))
            {
                throw CreateRpcException(OrdoErrorCode.SessionNotFound);
            }

            Assert.True(responses.TryAdd(request.RequestNumber, new ResponseItem()), "A write was applied twice.");
            return write();
        }
    }

    public Sequence? FindSequence(string name)
    {
        lock (_lock)
        {
            return _sequencesByName.GetValueOrDefault(name);
        }
    }

    public Sequence CreateSequence(CreateSequenceRequest request)
    {
        var start = request.HasStart ? request.Start : 1;
        var step = request.HasStep ? request.Step : 1;
        return _sequencesByName[request.Name] = new Sequence
        {
            Name = request.Name,
            Start = start,
            Step = step,
            LastId = start - step,
            KeyRetention = request.KeyRetention ?? TimeSpan.FromDays(7).ToDuration(),
        };
    }

    public Sequence? UpdateSequence(UpdateSequenceRequest request)
    {
        if (_sequencesByName.TryGetValue(request.Name, out var sequence))
        {
            sequence.KeyRetention = request.KeyRetention;
        }

        return sequence;
    }

    public bool DeleteSequence(string name) => _sequencesByName.Remove(name);

    public static ResponseItem CreateErrorReply(RequestItem item, OrdoErrorCode code) =>
        new() { RequestNumber = item.RequestNumber, Problem = CreateProblem(code) };

    public static RpcException CreateRpcException(OrdoErrorCode code) => CreateProblem(code).ToRpcException();

    private static Problem CreateProblem(OrdoErrorCode code) => Problems.Create(code, $"Injected error: {code}.");

    private ResponseItem Execute(RequestItem item) =>
        item.RequestCase switch
        {
            RequestItem.RequestOneofCase.Next => IssueIds(item.Next),
            RequestItem.RequestOneofCase.NextGroup => IssueGroup(item.NextGroup),
            RequestItem.RequestOneofCase.AcquireLock => new() { AcquireLock = new() { Token = ++_lastToken } },
            RequestItem.RequestOneofCase.ReleaseLock => new() { ReleaseLock = new() },
            _ => throw new NotSupportedException($"The fake cluster does not support {item.RequestCase}."),
        };

    /// <summary>Rejects the second request for a full quota. The requests after it share one result.</summary>
    private ResponseItem IssueGroup(NextGroupRequest group)
    {
        var rest = new NextRequest { Name = group.Requests[0].Name, Count = (uint)group.Requests.Count - 2 };
        NextGroupResult[] results =
        [
            new() { Next = IssueIds(group.Requests[0]).Next },
            new() { Problem = CreateProblem(OrdoErrorCode.QuotaExceeded) },
            new() { Next = IssueIds(rest).Next },
        ];
        return new() { NextGroup = new() { Results = { results } } };
    }

    private ResponseItem IssueIds(NextRequest request)
    {
        var sequence = FindSequence(request.Name);
        if (sequence is null && request.MustExist)
        {
            return new() { Problem = CreateProblem(OrdoErrorCode.SequenceNotFound) };
        }

        sequence ??= CreateSequence(new() { Name = request.Name });
        var distance = (request.HasCount ? request.Count : 1) * sequence.Step;
        if (sequence.LastId > long.MaxValue - distance)
        {
            return new() { Problem = CreateProblem(OrdoErrorCode.Exhausted) };
        }

        var ids = new NextResponse { First = sequence.LastId + sequence.Step, Last = sequence.LastId + distance };
        if (sequence.Step != 1)
        {
            ids.Step = sequence.Step;
        }

        sequence.LastId = ids.Last;
        return new() { Next = ids };
    }
}
