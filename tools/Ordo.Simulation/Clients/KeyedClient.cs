using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// Asks for ids with a key, and tries again, here or elsewhere, also twice at the same instant, until there is an
/// answer. Later it asks for old keys again, and now and then wrongly uses one for another request.
/// </summary>
internal sealed class KeyedClient(World world, int number) : Client(world, number)
{
    private readonly List<Command> _answered = [];
    private int _keys;

    private sealed class Request(Command command, ulong floor)
    {
        public Command Command { get; } = command;

        /// <summary>What was answered to anybody when the first attempt began.</summary>
        public ulong Floor { get; } = floor;

        public int UnderWay { get; set; }

        public bool IsAnswered { get; set; }

        public bool MayHaveEffect { get; set; }
    }

    protected override void Ask()
    {
        switch (Random.Below(10))
        {
            case 0 when _answered.Count > 0:
                Repeat(_answered[Random.Below(_answered.Count)]);
                break;
            case 1 when _answered.Count > 0:
                Misuse(_answered[Random.Below(_answered.Count)]);
                break;
            default:
                var key = $"{Number}-{++_keys}";
                Begin(Publishes ? PickPublication(key: key) : new NextCommand(PickName(), PickCount(), Key: key));
                break;
        }
    }

    private void Begin(Command command)
    {
        var request = new Request(command, World.Checks.RealTime.Answered);
        Try(request);
        if (Random.Chance(0.1))
        {
            Try(request);
        }
    }

    private void Try(Request request)
    {
        request.UnderWay++;
        Try(Pick(), request.Command, session: null, (_, ending, result) => Ended(request, ending, result));
    }

    private void Ended(Request request, Ending ending, in CommandResult result)
    {
        request.UnderWay--;
        var isFull = result.Status == CommandStatus.MessagesFull;
        request.MayHaveEffect |= ending != Ending.NotDone && !isFull;
        if (ending == Ending.Answered && !isFull)
        {
            Answered(request.Command, request.Floor, result);
            if (!request.IsAnswered)
            {
                _answered.Add(request.Command);
            }

            request.IsAnswered = true;
        }

        if (request.UnderWay > 0)
        {
            return;
        }

        if (request.IsAnswered)
        {
            Think();
        }
        else if (isFull || (!IsClosing && Random.Chance(0.1)))
        {
            GiveUp(request);
        }
        else
        {
            Again(() => Try(request));
        }
    }

    private void GiveUp(Request request)
    {
        if (!request.MayHaveEffect)
        {
            var (name, key) = ExactlyOnce.KeyOf(request.Command)!.Value;
            World.AtTheEnd(() => World.Checks.Once.NotDone(name, key));
        }

        Think();
    }

    private void Answered(Command command, ulong floor, in CommandResult result)
    {
        var (name, key) = ExactlyOnce.KeyOf(command)!.Value;
        if (result.Status != CommandStatus.Ok)
        {
            throw new Violation(nameof(ExactlyOnce), $"key {key} of {name} was answered {result.Status}");
        }

        var execution = World.Checks.Once.Told(name, key, result);
        World.Checks.RealTime.CommandAnswered(floor, execution.Position, $"key {key} of {name}");
    }

    private void Repeat(Command command) => Try(Pick(), command, session: null, (_, ending, result) =>
        {
            if (ending == Ending.Answered)
            {
                Answered(command, floor: 0, result);
            }

            Think();
        });

    private void Misuse(Command command) => Try(Pick(), Other(command), session: null, (_, ending, result) =>
        {
            if (ending == Ending.Answered && result.Status != CommandStatus.KeyReused)
            {
                throw new Violation(
                    nameof(ExactlyOnce),
                    $"the key of {command} was used for another request and answered {result.Status}"
                );
            }

            Think();
        });

    private Command Other(Command command) =>
        command switch
        {
            NextCommand next => next with { Count = next.Count + 1 },
            PublishCommand publish => publish with { Messages = [PickMessage()] },
            _ => command,
        };
}
