using Ordo.Primitives;
using Ordo.Systems.Shared.Core;

namespace Ordo.Systems.Simulator.Shared;

/// <summary>The steps of one simulated run, from which its trace and its diagram are made.</summary>
/// <remarks>
/// A message is recorded in the step in which it arrives or is lost, and names the step that sent it.
/// </remarks>
/// <param name="trace">Receives each step at once, so that a run that hangs has a trace too.</param>
internal sealed class Recording(TextWriter? trace = null)
{
    /// <summary>The process number that all clients share.</summary>
    public const int Clients = -1;

    private readonly List<Step> _steps = [];
    private readonly Dictionary<int, string> _names = new() { [Clients] = "Clients" };
    private readonly Dictionary<int, IReadOnlyList<string>> _states = [];
    private readonly HashSet<string> _waitingClients = [];

    /// <summary>The step that a node is executing.</summary>
    private Step? _openStep;

    /// <summary>The last step of a node, which sends the messages that <see cref="OnSent"/> gets.</summary>
    private int _sendingStepIndex;

    public IReadOnlyList<Step> Steps => _steps;

    /// <summary>The index of the first step that a diagram shows.</summary>
    public int FirstShownStep { get; private set; }

    public void NameProcess(int number, string name) => _names[number] = name;

    public string GetName(int process) => _names.GetValueOrDefault(process, $"Server {process}");

    /// <summary>Leaves the steps so far out of the diagram. They still determine its initial states.</summary>
    public void EndSetup() => FirstShownStep = _steps.Count;

    public void BeginStep(Instant now, int node, StepKind kind, string text) =>
        _openStep = new Step(now.Microseconds, node, kind, text);

    public void BeginReceive(Instant now, int node, SentMessage message) =>
        _openStep = new Step(now.Microseconds, node, StepKind.Receive, $"{message}") { Message = message };

    /// <summary>Completes the step that has begun, if any. A timer without any effect is left out.</summary>
    public void EndStep<TMessage>(INode<TMessage> node, Effects<TMessage> effects)
    {
        if (_openStep is not { Process: { } number } step)
        {
            return;
        }

        _openStep = null;
        var state = node.DescribeState();
        var hasChanged = step.Kind == StepKind.Start || !state.SequenceEqual(_states[number]);
        _states[number] = state;
        var reports = effects.OutgoingMessages.Where(sent => sent.To == Address.HostProcess);
        string[] output = [.. effects.ConsoleLines, .. reports.Select(sent => $"To the host: {sent.Message}")];
        if (
            step.Kind != StepKind.Timer
            || hasChanged
            || output.Length + effects.OutgoingMessages.Count + effects.RecordsToPersist.Count > 0
        )
        {
            _sendingStepIndex = _steps.Count;
            Add(step with { State = hasChanged ? state : null, Output = output.Length > 0 ? output : null });
        }
    }

    /// <returns>The value to pass when the message arrives or is lost.</returns>
    public SentMessage OnSent(object message) =>
        MessageLabels.Describe(message, _sendingStepIndex, cause: _steps[_sendingStepIndex].Message);

    /// <inheritdoc cref="OnSent"/>
    public SentMessage AddRequest(Instant now, string client, object request)
    {
        var verb = _waitingClients.Add(client) ? "asks" : "retries";
        Add(new Step(now.Microseconds, Clients, StepKind.Request, $"{client} {verb}"));
        return MessageLabels.Describe(request, sentIn: _steps.Count - 1, cause: null);
    }

    public void AddResponse(Instant now, string client, SentMessage response)
    {
        _waitingClients.Remove(client);
        var text = $"{client} gets {response.Arguments}";
        Add(new Step(now.Microseconds, Clients, StepKind.Response, text) { Message = response });
    }

    public void AddLoss(Instant now, int receiver, SentMessage message) =>
        Add(new Step(now.Microseconds, receiver, StepKind.Loss, $"lost: {message}") { Message = message });

    public void AddFault(Instant now, int node, StepKind kind, string text) =>
        Add(new Step(now.Microseconds, node, kind, text));

    public void AddNote(Instant now, string text) => Add(new Step(now.Microseconds, null, StepKind.Note, text));

    /// <summary>Ends the processes of a finished scenario, so that another one can continue the recording.</summary>
    public void ReplaceCluster(string note)
    {
        var end = new Instant(_steps[^1].Microseconds);
        foreach (var node in _states.Keys)
        {
            AddFault(end, node, StepKind.Crash, "is removed");
        }

        _waitingClients.Clear();
        AddNote(end, note);
    }

    /// <summary>Ends the run with its error. If a node has thrown it, that unfinished step is added first.</summary>
    public void AddFailure(string error)
    {
        if (_openStep is not null)
        {
            Add(_openStep);
        }

        AddNote(new Instant(_steps.LastOrDefault()?.Microseconds ?? 0), error);
    }

    private void Add(Step step)
    {
        _steps.Add(step);
        if (trace is null)
        {
            return;
        }

        var process = step.Process is { } number ? $" {GetName(number)}:" : "";
        var message = step.Message is { } sent
            ? $", from {GetName(_steps[sent.SentIn].Process!.Value)}: {sent.Details}"
            : "";
        var state = step.State is null ? "" : $" => {string.Join(", ", step.State)}";
        var output = string.Concat((step.Output ?? []).Select(line => $"\n    {line}"));
        trace.WriteLine($"{new Instant(step.Microseconds)}{process} {step.Text}{message}{state}{output}");
    }
}
