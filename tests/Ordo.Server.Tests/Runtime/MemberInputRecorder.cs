using System.Threading.Channels;
using Ordo.Replication;

namespace Ordo.Server.Tests.Runtime;

/// <summary>Records the inputs that are posted to a member's event loop.</summary>
internal sealed class MemberInputRecorder
{
    private readonly Channel<MemberInput> _recordedInputChannel = Channel.CreateUnbounded<MemberInput>();

    public void Record(MemberInput input) => _recordedInputChannel.Writer.TryWrite(input);

    /// <summary>Waits for the next input and asserts its type.</summary>
    public async Task<T> ExpectNextInputAsync<T>()
        where T : MemberInput =>
        Assert.IsType<T>(await _recordedInputChannel.Reader.ReadAsync().AsTask().WaitOrTimeoutAsync());

    /// <summary>Removes and returns all recorded inputs.</summary>
    public IReadOnlyList<MemberInput> Drain()
    {
        List<MemberInput> remaining = [];
        while (_recordedInputChannel.Reader.TryRead(out var input))
        {
            remaining.Add(input);
        }

        return remaining;
    }
}
