namespace Ordo.Server.FlowControl;

/// <summary>What one HTTP or gRPC call holds: the call itself, its current request and its current reply.</summary>
/// <remarks>One task may account for requests while another accounts for replies.</remarks>
internal sealed class CallMemory(Flow flow, FairPool.Reservation reservation, CancellationTokenRegistration abort)
    : IDisposable
{
    /// <summary>The memory of Kestrel's stream, the handler's state, and a small request and reply.</summary>
    public const int BaseBytes = 16 * 1024;

    /// <inheritdoc cref="RequestMemory.CopiesPerMessage"/>
    public const int CopiesPerMessage = RequestMemory.CopiesPerMessage;

    /// <summary>
    /// The small objects of a parsed request are charged this many times their size. A command copies them, and garbage
    /// collections take longer with each one. A pool full of them could pause a leader long enough for an election.
    /// </summary>
    public const int SmallObjectWeight = 8;

    /// <summary>A longer request is parsed in a turn of its own.</summary>
    public const int MaxSmallRequestBytes = 1024;

    /// <summary>The part of <see cref="BaseBytes"/> for the request, and likewise for the reply.</summary>
    private const int IncludedBytes = 4 * 1024;

    private long _requestBytes;
    private long _replyBytes;

    public Flow Flow => flow;

    public FairPool.Reservation Reservation => reservation;

    /// <summary>Work that can outlive the call. The memory stays reserved until this task has completed.</summary>
    public Task RemainingWork { get; set; } = Task.CompletedTask;

    /// <summary>Replaces the memory of the request. Returns false if the flow has used up its share.</summary>
    public bool TryHoldRequest(long bytes) => TryResize(ref _requestBytes, bytes);

    /// <summary>Replaces the memory of the reply. Returns false if the flow has used up its share.</summary>
    public bool TryHoldReply(long bytes) => TryResize(ref _replyBytes, bytes);

    /// <summary>Replaces the memory of a reply that it is too late to reject.</summary>
    public void HoldReply(long bytes)
    {
        if (!TryHoldReply(bytes))
        {
            reservation.Add(GetCharge(bytes) - _replyBytes);
            _replyBytes = GetCharge(bytes);
        }
    }

    /// <summary>Waits until the memory for a reply is reserved.</summary>
    public async Task ReserveReplyAsync(long bytes, TimeProvider clock, CancellationToken cancellation)
    {
        ReleaseReply();
        await reservation.AddAsync(GetCharge(bytes), clock, cancellation);
        _replyBytes = GetCharge(bytes);
    }

    public void ReleaseReply() => TryHoldReply(0);

    public void Dispose()
    {
        // Kestrel reuses the HTTP context, so a later eviction must not abort it.
        abort.Dispose();
        if (RemainingWork.IsCompleted)
        {
            reservation.Dispose();
        }
        else
        {
            _ = ReleaseAfterRemainingWorkAsync();
        }
    }

    private async Task ReleaseAfterRemainingWorkAsync()
    {
        await RemainingWork.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        reservation.Dispose();
    }

    /// <remarks>The charge has a maximum, so that an idle member accepts even the largest message.</remarks>
    private long GetCharge(long bytes) => Math.Clamp(bytes - IncludedBytes, 0, flow.Memory.Capacity / 2);

    private bool TryResize(ref long heldBytes, long bytes)
    {
        var growth = GetCharge(bytes) - heldBytes;
        if (growth > 0 && !reservation.TryAdd(growth))
        {
            return false;
        }

        if (growth < 0)
        {
            reservation.Release(-growth);
        }

        heldBytes += growth;
        return true;
    }
}
