using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// Follows a topic with limits; it confirms its place under a name, and now and then goes on from there.
/// </summary>
internal sealed class NamedReader(World world, int number, string topic) : Follower(world, number, topic)
{
    private readonly string _name = $"reader-{number}";
    private TopicPlace _sent;
    private TopicPlace _confirmed;
    private bool _isCreated;

    protected override void Ask()
    {
        if (!_isCreated)
        {
            Try(Pick(), new SetTopicCommand(Topic, PickLimits()), session: null, (_, ending, _) =>
            {
                _isCreated = ending == Ending.Answered;
                Think();
            });
        }
        else if (Random.Chance(0.05))
        {
            Read(
                topics =>
                {
                    var now = topics.Find(Topic);
                    return () => GoOn(new TopicPlace(now?.Id ?? 0, now?.Readers.GetValueOrDefault(_name) ?? 0));
                },
                local: false
            );
        }
        else
        {
            base.Ask();
        }
    }

    protected override void Take(TopicPage page)
    {
        Place = page.Next;
        if (!Random.Chance(0.3))
        {
            Think();
            return;
        }

        var place = Place;
        _sent = Later(_sent, place);
        Try(
            Pick(),
            new MoveReaderCommand(Topic, _name, place.Next, Id: place.Topic),
            session: null,
            (_, ending, result) =>
            {
                _confirmed =
                    ending == Ending.Answered && result.Status == CommandStatus.Ok
                        ? Later(_confirmed, place)
                        : _confirmed;
                Think();
            }
        );
    }

    private TopicPlace Later(TopicPlace a, TopicPlace b) =>
        (CreatedAt(a.Topic), a.Next).CompareTo((CreatedAt(b.Topic), b.Next)) > 0 ? a : b;

    /// <summary>
    /// The place that is kept is one that was confirmed, of this very topic and not of an earlier one of its name.
    /// </summary>
    private void GoOn(TopicPlace kept)
    {
        if (
            (kept.Topic == _confirmed.Topic && kept.Next < _confirmed.Next)
            || kept.Next > (kept.Topic == _sent.Topic ? _sent.Next : 0)
        )
        {
            throw new Violation(
                nameof(NamedReader),
                $"{_name} of {Topic} confirmed {_confirmed}, sent {_sent} last, and is to go on from {kept}"
            );
        }

        Place = kept with { Next = Math.Max(kept.Next, 1) };
        Think();
    }
}
