using System.Text;
using Ordo.Primitives;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// A small object that the messages of a topic make. At times it saves a checkpoint, or is lost and begins from the
/// newest one.
/// </summary>
/// <remarks>It cannot apply messages that begin with <c>!</c>, and has them skipped.</remarks>
internal sealed class Replica(World world, int number) : Follower(world, number, Ledger)
{
    private const int Parts = 2;

    private ulong _state;

    /// <summary>What a message makes of the object.</summary>
    public static ulong Apply(ulong state, string message) =>
        message[0] == '!' ? state : Hash64.Of(Encoding.ASCII.GetBytes(message), state);

    protected override void Take(TopicPage page)
    {
        foreach (var message in page.Messages)
        {
            var text = OffsetsInOrder.TextOf(message.Data);
            if (text[0] == '!' && !message.Skipped)
            {
                Order(new SkipMessageCommand(Topic, message.Offset, page.Topic), Think);
                return;
            }

            _state = Apply(_state, text);
            Place = new TopicPlace(page.Topic, message.Offset + 1);
            World.Checks.Replicas.At(page.Topic, message.Offset, _state);
        }

        if (Random.Chance(0.1))
        {
            Save(Random.NextBits(), part: 0);
        }
        else if (Random.Chance(0.03))
        {
            Load();
        }
        else
        {
            Think();
        }
    }

    protected override void Miss(TopicPage page) => Load();

    /// <summary>Brings its parts one by one; whatever goes wrong, there will be another checkpoint.</summary>
    private void Save(ulong upload, int part)
    {
        if (part < Parts)
        {
            var bytes = BitConverter.GetBytes(_state).AsMemory(part * sizeof(uint), sizeof(uint));
            Order(new CheckpointPartCommand(Topic, upload, part, bytes), () => Save(upload, part + 1));
            return;
        }

        // Only from the first checkpoint on may the topic have limits: before, they would let go what no replica has
        // seen.
        Order(new SealCheckpointCommand(Topic, upload, Parts, Place.Next - 1, Place.Topic), () =>
        {
            World.Counters.Checkpoints++;
            Order(new SetTopicCommand(Topic, PickLimits(), Change: true), Think);
        });
    }

    private void Order(Command command, Action then) => Try(Pick(), command, session: null, (_, ending, result) =>
        {
            if (ending == Ending.Answered && result.Status == CommandStatus.Ok)
            {
                then();
            }
            else
            {
                Think();
            }
        });

    private void Load() =>
        Read(topics =>
        {
            var checkpoint = topics.FindCheckpoint(Topic);
            return () => Begin(checkpoint);
        });

    private void Begin(TopicCheckpoint? checkpoint)
    {
        (_state, Place) = (0, new TopicPlace(0, 1));
        if (checkpoint is not null)
        {
            _state = BitConverter.ToUInt64([.. checkpoint.Parts.SelectMany(part => part.ToArray())]);
            Place = new TopicPlace(checkpoint.Topic, checkpoint.Offset + 1);
            World.Checks.Replicas.At(checkpoint.Topic, checkpoint.Offset, _state);
            World.Counters.CheckpointsLoaded++;
        }

        Think();
    }
}
