namespace Ordo.Fuzzer;

/// <summary>Passes arbitrary bytes to a part of Ordo, and checks what must hold for every input.</summary>
/// <remarks>
/// Constructors and field initializers must not call Ordo. Instrumented code crashes if it runs before SharpFuzz has
/// attached to AFL++.
/// </remarks>
internal abstract class FuzzTarget : IDisposable
{
    /// <summary>How many bytes one input may allocate on the calling thread, including garbage.</summary>
    protected virtual long MaxAllocatedBytes => 32 * 1024 * 1024;

    /// <summary>Runs one input. Any exception that leaves this method is a finding.</summary>
    /// <returns>Whether Ordo accepted the input as well-formed.</returns>
    public bool Run(byte[] input)
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        var isAccepted = Execute([.. input]);
        var allocated = GC.GetAllocatedBytesForCurrentThread() - before;
        Check(allocated <= MaxAllocatedBytes, $"The input caused allocations of {allocated} bytes.");
        return isAccepted;
    }

    /// <summary>Creates well-formed inputs in the current format, from which the fuzzer starts.</summary>
    public abstract IEnumerable<byte[]> CreateSeeds();

    /// <summary>Runs one input, and returns the exception that it causes, or null.</summary>
    public Exception? FindFailure(byte[] input)
    {
        try
        {
            Run(input);
            return null;
        }
        catch (Exception failure)
        {
            return failure;
        }
    }

    public virtual void Dispose() { }

    /// <summary>Implements <see cref="Run"/>. The method may change the input, for example to repair it.</summary>
    protected abstract bool Execute(byte[] input);
}
