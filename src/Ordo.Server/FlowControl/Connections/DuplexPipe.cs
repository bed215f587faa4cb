using System.IO.Pipelines;

namespace Ordo.Server.FlowControl;

internal sealed record DuplexPipe(PipeReader Input, PipeWriter Output) : IDuplexPipe;
