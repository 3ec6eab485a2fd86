public sealed record Settlement(string Reference);
