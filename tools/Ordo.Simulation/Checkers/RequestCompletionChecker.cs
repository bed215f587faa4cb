using Ordo.Primitives;
using Ordo.Replication;
using Ordo.StateMachine;

namespace Ordo.Simulation;

/// <summary>
/// Checks that a process answers no request twice, and that it has answered every accepted request once its member has
/// stopped. Only a crash may leave requests unanswered.
/// </summary>
/// <param name="member">The member of the process.</param>
/// <param name="onAnswerAt">
/// Called for each result and read with its position, which is the number of executed commands that it reflects.
/// </param>
internal sealed class RequestCompletionChecker(MemberId member, Action<ulong> onAnswerAt)
{
    private int _unansweredCount;

    /// <summary>Returns the same request with a callback that counts its answers.</summary>
    public MemberInput Track(MemberInput request)
    {
        _unansweredCount++;
        return request switch
        {
            SubmitCommandInput submit => submit with { Callback = new CommandTracker(this, submit.Callback) },
            MembershipChangeInput change => change with { Callback = new CommandTracker(this, change.Callback) },
            ReadInput read => read with { Callback = new ReadTracker(this, read.Callback) },
            _ => throw new ArgumentException($"{request.GetType().Name} is not a request.", nameof(request)),
        };
    }

    public void OnMemberStopped()
    {
        if (_unansweredCount > 0)
        {
            throw new InvariantViolationException(
                nameof(RequestCompletionChecker),
                $"M{member} has stopped without answering {_unansweredCount} accepted requests"
            );
        }
    }

    private void RecordAnswer(ref bool isAnswered, ulong position)
    {
        RecordAnswer(ref isAnswered);
        onAnswerAt(position);
    }

    private void RecordAnswer(ref bool isAnswered)
    {
        if (isAnswered)
        {
            throw new InvariantViolationException(
                nameof(RequestCompletionChecker),
                $"M{member} answers a request twice"
            );
        }

        isAnswered = true;
        _unansweredCount--;
    }

    private sealed class CommandTracker(RequestCompletionChecker checker, ICommandCallback caller) : ICommandCallback
    {
        private bool _isAnswered;

        public void OnCompleted(in CommandResult result, ulong position)
        {
            checker.RecordAnswer(ref _isAnswered, position);
            caller.OnCompleted(result, position);
        }

        public void OnFailed(in Failure failure)
        {
            checker.RecordAnswer(ref _isAnswered);
            caller.OnFailed(failure);
        }
    }

    private sealed class ReadTracker(RequestCompletionChecker checker, IStateReadCallback caller) : IStateReadCallback
    {
        private bool _isAnswered;

        public void OnReadReady(IStateView state)
        {
            // If the caller cannot read the history, it throws, and the member answers with a failure instead.
            caller.OnReadReady(state);
            checker.RecordAnswer(ref _isAnswered, state.Position);
        }

        public void OnFailed(in Failure failure)
        {
            checker.RecordAnswer(ref _isAnswered);
            caller.OnFailed(failure);
        }
    }
}
