namespace Ordo.Client.Connections;

/// <summary>A request for the right to make long polls. It is granted in order, and lasts until disposal.</summary>
internal sealed class LongPollSlot : IDisposable
{
    private readonly SemaphoreSlim _slots;
    private readonly CancellationTokenSource _withdrawal = new();

    public LongPollSlot(SemaphoreSlim slots)
    {
        _slots = slots;
        Granted = slots.WaitAsync(_withdrawal.Token);
    }

    public Task Granted { get; }

    public void Dispose()
    {
        _withdrawal.Cancel();
        _withdrawal.Dispose();
        _ = ReleaseIfGrantedAsync();
    }

    private async Task ReleaseIfGrantedAsync()
    {
        await Granted.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (Granted.IsCompletedSuccessfully)
        {
            _slots.Release();
        }
    }
}
