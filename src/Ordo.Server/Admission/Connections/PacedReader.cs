using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Connections;
using Ordo.Server.Runtime;

namespace Ordo.Server.Admission;

/// <summary>Delivers a connection's input no faster than its owner's share of CPU time allows.</summary>
/// <remarks>
/// Anonymous input always needs a turn, because a few bytes can start a TLS handshake. A user's input needs one only
/// after a few milliseconds of work, so most reads do not switch threads.
/// </remarks>
internal class PacedReader(PipeReader inner, AdmittedConnection connection) : PipeReader
{
    private static readonly TimeSpan ReadCost = TimeSpan.FromMicroseconds(20);

    protected AdmittedConnection Connection => connection;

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
        connection.Input.AddCost(ReadCost);
        return read;
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<ReadResult> ReadPacedAsync(CancellationToken cancellation)
    {
        var read = await inner.ReadAsync(cancellation).ConfigureAwait(false);
        var needsTurn = connection.Input.IsOverdrawn || (connection.IsAnonymous && !FairScheduler.IsInTurn);
        if (needsTurn && !read.IsCanceled && !read.Buffer.IsEmpty)
        {
            // Give the buffer back, because it becomes invalid if the connection ends during the wait.
            inner.AdvanceTo(read.Buffer.Start);
            await connection.WaitForTurn();
            if (connection.IsEvicted)
            {
                throw new ConnectionAbortedException("The connection was evicted.");
            }

            read = await inner.ReadAsync(cancellation).ConfigureAwait(false);
        }

        return Deliver(read);
    }
}
