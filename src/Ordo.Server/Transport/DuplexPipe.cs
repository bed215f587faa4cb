using System.IO.Pipelines;

namespace Ordo.Server;

internal sealed record DuplexPipe(PipeReader Input, PipeWriter Output) : IDuplexPipe;
