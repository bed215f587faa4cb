using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Connections;

namespace Ordo.Server.FlowControl;

/// <summary>Delivers a connection's input no faster than its owner's share of CPU time allows.</summary>
/// <remarks>
/// Kestrel processes input on the thread pool, where the scheduler cannot measure it. Each read therefore adds a rough
/// estimate to the debt of a flow. A read waits for a turn only if that flow is overdrawn.
/// </remarks>
internal class PacedReader(PipeReader inner, LimitedConnection connection) : PipeReader
{
    private static readonly TimeSpan ReadCost = TimeSpan.FromMicroseconds(20);

    /// <summary>A few anonymous bytes can start a TLS handshake.</summary>
    private static readonly TimeSpan AnonymousReadCost = TimeSpan.FromMicroseconds(250);

    protected LimitedConnection Connection => connection;

    public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default) =>
        connection.IsMember ? inner.ReadAsync(cancellationToken) : ReadPacedAsync(cancellationToken);

    public override bool TryRead(out ReadResult result)
    {
        if (!inner.TryRead(out result))
        {
            return false;
        }

        result = Deliver(result);
        return true;
    }

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) =>
        inner.AdvanceTo(consumed, examined);

    public override void CancelPendingRead() => inner.CancelPendingRead();

    public override void Complete(Exception? exception = null) => inner.Complete(exception);

    /// <summary>Returns the part of the input that may be processed now, and charges its cost.</summary>
    protected virtual ReadResult Deliver(ReadResult read)
    {
        connection.AddInputCost(connection.IsAnonymous ? AnonymousReadCost : ReadCost);
        return read;
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<ReadResult> ReadPacedAsync(CancellationToken cancellation)
    {
        var read = await inner.ReadAsync(cancellation).ConfigureAwait(false);
        if (connection.InputFlow.IsOverdrawn && !read.IsCanceled && !read.Buffer.IsEmpty)
        {
            // Give the buffer back, because it becomes invalid if the connection ends during the wait.
            inner.AdvanceTo(read.Buffer.Start);
            await connection.InputFlow.WaitForTurn();

            // With a context, .NET would move the continuations of TLS out of the turn and onto the thread pool.
            SynchronizationContext.SetSynchronizationContext(null);
            if (connection.IsEvicted)
            {
                throw new ConnectionAbortedException("The connection was evicted.");
            }

            read = await inner.ReadAsync(cancellation).ConfigureAwait(false);
        }

        return Deliver(read);
    }
}
