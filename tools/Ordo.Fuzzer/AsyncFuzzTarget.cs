namespace Ordo.Fuzzer;

/// <summary>A target that tests asynchronous code.</summary>
internal abstract class AsyncFuzzTarget : FuzzTarget
{
#pragma warning disable VSTHRD002 // SharpFuzz has only a synchronous API, and there is no synchronization context.
    public override void Dispose()
    {
        StopAsync().GetAwaiter().GetResult();
        base.Dispose();
    }

    protected sealed override bool Execute(byte[] input) => ExecuteAsync(input).GetAwaiter().GetResult();
#pragma warning restore VSTHRD002

    protected abstract Task<bool> ExecuteAsync(byte[] input);

    protected virtual Task StopAsync() => Task.CompletedTask;
}
