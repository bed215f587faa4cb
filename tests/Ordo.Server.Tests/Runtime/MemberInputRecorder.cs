using System.Threading.Channels;
using Ordo.Replication;

namespace Ordo.Server.Tests.Runtime;

/// <summary>Records the inputs that are posted to a member's event loop.</summary>
internal sealed class MemberInputRecorder
{
    /// <summary>A timeout that is far longer than any expected event takes.</summary>
    public static readonly TimeSpan DefaultWaitTimeout = TimeSpan.FromSeconds(30);

    private readonly Channel<MemberInput> _recordedInputChannel = Channel.CreateUnbounded<MemberInput>();

    public void Record(MemberInput input) => _recordedInputChannel.Writer.TryWrite(input);

    /// <summary>Waits for the next input and asserts its type.</summary>
    public async Task<T> ExpectNextInputAsync<T>()
        where T : MemberInput =>
        Assert.IsType<T>(
            await _recordedInputChannel
                .Reader.ReadAsync()
                .AsTask()
                .WaitAsync(DefaultWaitTimeout, TestContext.Current.CancellationToken)
        );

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
