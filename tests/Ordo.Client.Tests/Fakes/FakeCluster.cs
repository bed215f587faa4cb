using System.Collections.Concurrent;
using System.Globalization;
using Grpc.Core;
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
    private readonly Dictionary<ulong, Dictionary<ulong, NextItemReply>> _repliesBySessionId = [];
    private ulong _nextSessionId = 1;
    private ulong _lastLeaseId;

    public Guid ClusterId { get; } = Guid.NewGuid();

    /// <summary>Whether the cluster has been initialized. Until then, its members report no cluster ID.</summary>
    public bool IsInitialized { get; set; } = true;

    /// <summary>The leader that all members report, or 0 for none.</summary>
    public int LeaderId { get; set; } = 1;

    public ConcurrentBag<FakeMember> Members { get; } = [];

    /// <summary>The TTLs of the open leases by ID. These leases never expire.</summary>
    public ConcurrentDictionary<ulong, long> LeaseTtlsMs { get; } = new();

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

    public Lease GrantLease(long ttlMs)
    {
        var id = Interlocked.Increment(ref _lastLeaseId);
        LeaseTtlsMs[id] = ttlMs;
        return new Lease { Id = id, TtlMs = ttlMs };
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
                ? ((sequence.Last - sequence.Start) / sequence.Step) + 1
                : 0;
        }
    }

    /// <summary>Applies a request for IDs, or returns the stored reply if the request is a retry.</summary>
    public NextItemReply ApplyNextIdRequest(ulong session, ulong lowestPending, NextItem item)
    {
        lock (_lock)
        {
            if (!_repliesBySessionId.TryGetValue(session, out var responses))
            {
                return CreateErrorReply(item, StatusCode.FailedPrecondition, "session-not-found");
            }

            Assert.True(
                item.Number >= lowestPending && item.Number - lowestPending < 1024,
                $"Request number {item.Number} is outside the window that starts at {lowestPending}."
            );
            if (responses.TryGetValue(item.Number, out var storedResponse))
            {
                return storedResponse;
            }

            var sequence = FindSequence(item.Name);
            if (sequence is null && item.MustExist)
            {
                return responses[item.Number] = CreateErrorReply(item, StatusCode.NotFound, "sequence-not-found");
            }

            sequence ??= _sequencesByName[item.Name] = new Sequence
            {
                Name = item.Name,
                Start = 1,
                Step = 1,
                Last = 0,
                KeyRetentionMs = 86_400_000,
            };
            if (sequence.Last > long.MaxValue - (Math.Max(item.Count, 1) * sequence.Step))
            {
                var exhausted = ErrorTable.Get(OrdoErrorCode.Exhausted);
                return responses[item.Number] = CreateErrorReply(item, exhausted.GrpcStatus, exhausted.WireCode);
            }

            var first = sequence.Last + sequence.Step;
            sequence.Last += Math.Max(item.Count, 1) * sequence.Step;
            return responses[item.Number] = new NextItemReply
            {
                Number = item.Number,
                First = first,
                Last = sequence.Last,
                Step = sequence.Step,
            };
        }
    }

    /// <summary>Applies a write, and asserts that its session has not used the request number before.</summary>
    public T ApplyWriteOnceInSession<T>(SessionRequest request, Func<T> write)
    {
        lock (_lock)
        {
            if (!_repliesBySessionId.TryGetValue(request.SessionId, out var responses))
            {
                throw CreateRpcException(StatusCode.FailedPrecondition, "session-not-found");
            }

            Assert.True(responses.TryAdd(request.Number, new NextItemReply()), "A write was applied twice.");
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

    public Sequence CreateSequence(CreateRequest request) =>
        _sequencesByName[request.Name] = new Sequence
        {
            Name = request.Name,
            Start = request.Start,
            Step = request.Step,
            Last = request.Start - request.Step,
            KeyRetentionMs = request.KeyRetentionMs,
        };

    public Sequence? SetKeyRetention(SetKeyRetentionRequest request)
    {
        if (_sequencesByName.TryGetValue(request.Name, out var sequence))
        {
            sequence.KeyRetentionMs = request.KeyRetentionMs;
        }

        return sequence;
    }

    public bool RemoveSequence(string name) => _sequencesByName.Remove(name);

    public IEnumerable<Sequence> ListSequences(string after)
    {
        lock (_lock)
        {
            return
            [
                .. _sequencesByName
                    .Values.Where(sequence => string.CompareOrdinal(sequence.Name, after) > 0)
                    .OrderBy(sequence => sequence.Name, StringComparer.Ordinal)
                    .Take(1000),
            ];
        }
    }

    public static NextItemReply CreateErrorReply(NextItem item, StatusCode code, string reason) =>
        new()
        {
            Number = item.Number,
            Code = (int)code,
            Detail = $"Said by the test: {reason}.",
            Reason = reason,
        };

    public static RpcException CreateRpcException(StatusCode code, string reason) =>
        new(
            new Status(code, string.Create(CultureInfo.InvariantCulture, $"Said by the test: {reason}.")),
            new Metadata { { "ordo-reason", reason } }
        );
}
