namespace LockService.ZooKeeper.Protocol;

// multi (14): for each operation a MultiHeader and the operation's request, then MultiHeader(-1, 1, -1).
//
// Reply: for each operation a MultiHeader and the operation's reply. If the multi failed, the reply header's error is still 0, and every
// result has type -1 and an error code.
internal readonly struct MultiMessage(Chroot chroot, TransactionPart[] parts) : IMessage<TransactionResult>
{
    public OpCode Op => OpCode.Multi;

    public void WriteTo(JuteWriter writer)
    {
        foreach (TransactionPart part in parts)
        {
            string path = chroot.Apply(part.Path);
            switch (part)
            {
                case TransactionPart.Create create:
                    MultiHeader.Write(writer, CreateMessage.OpCodeOf(create.Mode));
                    CreateMessage.WriteBody(
                        writer,
                        CreateMessage.PathOf(chroot, create.Path, create.Mode),
                        create.Data.Span,
                        create.Mode,
                        create.Acl,
                        create.TtlMs
                    );
                    break;
                case TransactionPart.Delete delete:
                    MultiHeader.Write(writer, OpCode.Delete);
                    new DeleteMessage(path, delete.Version).WriteTo(writer);
                    break;
                case TransactionPart.SetData setData:
                    MultiHeader.Write(writer, OpCode.SetData);
                    new SetDataMessage(path, setData.Data, setData.Version).WriteTo(writer);
                    break;
                case TransactionPart.Check check:
                    MultiHeader.Write(writer, OpCode.Check);
                    new DeleteMessage(path, check.Version).WriteTo(writer);
                    break;
                default:
                    throw new InvalidOperationException($"No encoding for {part.GetType()}.");
            }
        }

        MultiHeader.WriteEnd(writer);
    }

    public TransactionResult ReadFrom(ref JuteReader reader)
    {
        var results = new TransactionPartResult[parts.Length];
        ErrorCode?[]? codes = null;
        int count = 0;
        for (; MultiHeader.TryRead(ref reader, out OpCode type); count++)
        {
            if (count == parts.Length)
            {
                throw new ProtocolException($"more results than the {parts.Length} parts of the transaction");
            }

            if (type == OpCode.Error)
            {
                codes ??= new ErrorCode?[parts.Length];
                codes[count] = (ErrorCode)reader.ReadInt();
            }
            else
            {
                results[count] = ReadResult(ref reader, type);
            }
        }

        if (count != parts.Length)
        {
            throw new ProtocolException($"{count} results for a transaction of {parts.Length}");
        }

        return codes is null ? new TransactionResult(results, ErrorCode.Ok, -1) : Rejected(codes);
    }

    /// <summary>
    /// Decodes one operation's result according to the type in the reply, which can differ from the type in the request. Servers before
    /// 3.7.2 and 3.8.2 reply to create2 with the result of a plain create, which has no stat.
    /// </summary>
    private TransactionPartResult ReadResult(ref JuteReader reader, OpCode type) =>
        type switch
        {
            OpCode.Create => new TransactionPartResult(chroot.Strip(reader.ReadString()), null),
            OpCode.Create2 or OpCode.CreateContainer or OpCode.CreateTtl => new TransactionPartResult(
                chroot.Strip(reader.ReadString()),
                reader.ReadStat()
            ),
            OpCode.SetData => new TransactionPartResult(null, reader.ReadStat()),
            OpCode.Delete or OpCode.Check => default,
            _ => throw new ProtocolException($"a transaction result of type {(int)type}"),
        };

    /// <summary>
    /// Finds the operation that failed the transaction. Operations before it report Ok, and those after it RuntimeInconsistency (not
    /// attempted).
    /// </summary>
    private static TransactionResult Rejected(ErrorCode?[] codes)
    {
        int culprit = Array.FindIndex(codes, code => code is not null and not ErrorCode.Ok and not ErrorCode.RuntimeInconsistency);
        if (culprit < 0 || Array.Exists(codes, code => code is null))
        {
            throw new ProtocolException("a transaction result that is neither a commit nor a rejection");
        }

        return new TransactionResult([], codes[culprit]!.Value, culprit);
    }
}
