using System.Runtime.InteropServices;
using Google.Protobuf;
using Ordo.Protocol.V1;

namespace Ordo.Client.Requests;

/// <summary>Lets each caller join the open batch of its sequence or topic. It is a pure state machine.</summary>
/// <remarks>
/// A batch is open from its first caller until it is first sent, and it is sent as soon as the stream can take it. The
/// client therefore never delays a request to fill a batch. Only the newest batch of a name is open, which keeps the
/// requests for that name in the order of their calls.
/// </remarks>
/// <param name="useSessions">Without a session, each write is a unary call of its own.</param>
internal sealed class Batcher(bool useSessions)
{
    private readonly Dictionary<string, Batch> _openSequenceBatches = [];
    private readonly Dictionary<string, Batch> _openTopicBatches = [];

    /// <summary>Returns a new batch for the write machine, or null if the caller has joined an open one.</summary>
    public Batch? Add(WaitingCaller caller, TimeSpan now)
    {
        caller.Deadline = now + caller.Timeout;
        var kind = WriteKinds.Classify(caller.Request, useSessions);
        if (kind != WriteKind.Streamed || FindOpenBatches(caller.Request) is not var (batches, name))
        {
            return new Batch(caller, kind);
        }

        ref var open = ref CollectionsMarshal.GetValueRefOrAddDefault(batches, name, out _);
        if (open?.TryAdd(caller) == true)
        {
            return null;
        }

        open?.OpenIn = null;
        open = new Batch(caller, kind) { OpenIn = this };
        return open;
    }

    /// <summary>Keeps further callers out of a batch that is open.</summary>
    public void Close(Batch batch)
    {
        var (batches, name) = FindOpenBatches(batch.Request)!.Value;
        batches.Remove(name);
        batch.OpenIn = null;
    }

    private (Dictionary<string, Batch> Batches, string Name)? FindOpenBatches(IMessage request) =>
        request switch
        {
            NextRequest next => (_openSequenceBatches, next.Name),
            PublishRequest publish => (_openTopicBatches, publish.Name),
            _ => null,
        };
}
