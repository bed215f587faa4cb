using System.Security.Cryptography;
using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server;

/// <summary>Brings a checkpoint into a topic part by part: whoever the face is, it holds one part at most.</summary>
/// <remarks>Each call tells what became of the command that it had ordered last. Behind a failure the upload is over,
/// and nothing of it counts: only <see cref="CommitAsync"/> makes it a checkpoint.</remarks>
internal sealed class CheckpointUpload(MemberHost member, Principal principal, string topic, TimeSpan deadline)
{
    private readonly ulong _uploadId = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)));
    private readonly byte[] _buffer = new byte[TopicRules.MaxCheckpointPartBytes];
    private int _bufferedBytes;
    private int _submittedPartCount;

    public async Task<CommandOutcome> AppendAsync(ReadOnlyMemory<byte> data)
    {
        var outcome = new CommandOutcome(new CommandResult { Status = CommandStatus.Ok }, Failure: null);
        while (!data.IsEmpty && IsSuccess(outcome))
        {
            var count = Math.Min(data.Length, _buffer.Length - _bufferedBytes);
            data[..count].CopyTo(_buffer.AsMemory(_bufferedBytes));
            data = data[count..];
            _bufferedBytes += count;
            if (_bufferedBytes == _buffer.Length)
            {
                outcome = await SubmitPartAsync();
            }
        }

        return outcome;
    }

    /// <summary>Makes what was added the state that stands for all messages up to an offset.</summary>
    public async Task<CommandOutcome> CommitAsync(long offset, ulong topicId)
    {
        if (_bufferedBytes > 0 || _submittedPartCount == 0)
        {
            var last = await SubmitPartAsync();
            if (!IsSuccess(last))
            {
                return last;
            }
        }

        return await member.SubmitAsync(
            principal,
            new SealCheckpointCommand(topic, _uploadId, _submittedPartCount, offset, topicId),
            session: null,
            deadline
        );
    }

    public static bool IsSuccess(in CommandOutcome outcome) =>
        outcome is { Failure: null, Result.Status: CommandStatus.Ok };

    private async Task<CommandOutcome> SubmitPartAsync()
    {
        var part = new CheckpointPartCommand(
            topic,
            _uploadId,
            _submittedPartCount,
            _buffer.AsMemory(0, _bufferedBytes)
        );
        (_bufferedBytes, _submittedPartCount) = (0, _submittedPartCount + 1);
        return await member.SubmitAsync(principal, part, session: null, deadline);
    }
}
