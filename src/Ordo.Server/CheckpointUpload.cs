using System.Security.Cryptography;
using Ordo.Server.Runtime;
using Ordo.StateMachine;

namespace Ordo.Server;

/// <summary>Brings a checkpoint into a topic part by part: whoever the face is, it holds one part at most.</summary>
/// <remarks>Each call tells what became of the command that it had ordered last. Behind a failure the upload is over,
/// and nothing of it counts: only <see cref="SealAsync"/> makes it a checkpoint.</remarks>
internal sealed class CheckpointUpload(MemberHost member, Principal principal, string topic, TimeSpan deadline)
{
    private readonly ulong _id = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)));
    private readonly byte[] _part = new byte[TopicRules.MaxPartBytes];
    private int _length;
    private int _parts;

    public async Task<CommandOutcome> AddAsync(ReadOnlyMemory<byte> data)
    {
        var outcome = new CommandOutcome(new CommandResult { Status = CommandStatus.Ok }, Failure: null);
        while (!data.IsEmpty && IsGood(outcome))
        {
            var taken = Math.Min(data.Length, _part.Length - _length);
            data[..taken].CopyTo(_part.AsMemory(_length));
            data = data[taken..];
            _length += taken;
            if (_length == _part.Length)
            {
                outcome = await SubmitPartAsync();
            }
        }

        return outcome;
    }

    /// <summary>Makes what was added the state that stands for all messages up to an offset.</summary>
    public async Task<CommandOutcome> SealAsync(long offset, ulong topicId)
    {
        if (_length > 0 || _parts == 0)
        {
            var last = await SubmitPartAsync();
            if (!IsGood(last))
            {
                return last;
            }
        }

        return await member.SubmitAsync(
            principal,
            new SealCheckpointCommand(topic, _id, _parts, offset, topicId),
            session: null,
            deadline
        );
    }

    public static bool IsGood(in CommandOutcome outcome) =>
        outcome is { Failure: null, Result.Status: CommandStatus.Ok };

    private async Task<CommandOutcome> SubmitPartAsync()
    {
        var part = new CheckpointPartCommand(topic, _id, _parts, _part.AsMemory(0, _length));
        (_length, _parts) = (0, _parts + 1);
        return await member.SubmitAsync(principal, part, session: null, deadline);
    }
}
