using System.Threading.Channels;
using Ordo.Replication;

namespace Ordo.Server.Tests.Runtime;

/// <summary>What a part of the shell tells the loop, without the parts of snapshots that it takes on the way.</summary>
internal sealed class MemberInputRecorder
{
    /// <summary>How long a test waits for what must come: far longer than it takes.</summary>
    public static readonly TimeSpan DefaultWaitTimeout = TimeSpan.FromSeconds(30);

    private readonly Channel<MemberInput> _recordedInputChannel = Channel.CreateUnbounded<MemberInput>();

    public void Record(MemberInput input)
    {
        if (input is not SnapshotPartWrittenInput)
        {
            _recordedInputChannel.Writer.TryWrite(input);
        }
    }

    /// <summary>The next thing that is told; it must be of this kind.</summary>
    public async Task<T> ExpectNextInputAsync<T>()
        where T : MemberInput =>
        Assert.IsType<T>(
            await _recordedInputChannel
                .Reader.ReadAsync()
                .AsTask()
                .WaitAsync(DefaultWaitTimeout, TestContext.Current.CancellationToken)
        );

    /// <summary>Everything that was told and not taken yet.</summary>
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
