package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/client"
	"github.com/kamaitachi/kamaitachi/cmd/internal/cli/clusterview"
	"github.com/kamaitachi/kamaitachi/conf"
	"github.com/kamaitachi/kamaitachi/internal/base/upgradehold"
	"github.com/kamaitachi/kamaitachi/internal/security/credentials"
	"github.com/kamaitachi/kamaitachi/internal/term/command"
)

// where are the flags that identify a cluster.
type where struct {
	addresses []string
	config    string
	set       []string
	timeout   time.Duration
}

// asker loads the configuration and returns the asker for the cluster.
func (w *where) asker(s Streams) (*clusterview.Asker, error) {
	if w.timeout <= 0 {
		return nil, usageError("-timeout %v: want more than 0", w.timeout)
	}
	if env := nodeAddress(s); env != "" && len(w.addresses) == 0 && w.config == "" && len(w.set) == 0 {
		w.addresses = credentials.List(env)
	}
	if file := filepath.Join(conf.Dir, conf.MasterFile); w.config == "" {
		if _, err := os.Stat(file); err == nil {
			w.config = file
		}
	}
	c, err := conf.Load(w.config, conf.LoadOptions{Env: s.Env, Set: append([]string{conf.WithoutListeners}, w.set...), Builtin: conf.MasterFile})
	if err != nil {
		return nil, fmt.Errorf("load the configuration of the cluster: %w", err)
	}
	return &clusterview.Asker{Addresses: w.addresses, Config: c, Timeout: w.timeout}, nil
}

// flags defines the flags that identify a cluster.
func (w *where) flags(f *pflag.FlagSet) {
	f.Func("addr", "native `addresses` of the nodes to query, comma separated, instead of those that etcd lists (default: the "+
		"environment variable "+
		addrVariable+", unless -config or -set is given)", func(list string) error {
		w.addresses = append(w.addresses, slices.DeleteFunc(credentials.List(list), func(a string) bool { return a == "" })...)
		return nil
	})
	f.StringVar(&w.config, "config", "", "configuration `file` with the etcd endpoints or the fixed peers "+
		"(default: conf/"+conf.MasterFile+", or a built-in one)")
	f.StringArrayVar(&w.set, "set", nil, "override a key: `section.key=value`; may be repeated")
	accessFlags(f)
	f.DurationVar(&w.timeout, "timeout", 3*time.Second, "stop waiting for a node after this `time`")
}

func statusCommand(s Streams) *cobra.Command {
	return command.New(statusText, 0, func(f *pflag.FlagSet) command.Run {
		var w where
		w.flags(f)
		format := f.String("o", "table", "output `format`: table or json")
		choices(f, "o", "table", "json")
		return func(ctx context.Context, args []string) error {
			if *format != "table" && *format != "json" {
				return usageError("-o %q: want table or json", *format)
			}
			v, err := w.asker(s)
			if err != nil {
				return err
			}
			found, err := v.View(ctx)
			if err != nil {
				return err
			}
			if err := printView(found, s.Out, *format); err != nil {
				return err
			}
			return found.Fault()
		}
	})
}

// printView prints the description of a cluster.
func printView(v *clusterview.View, w io.Writer, format string) error {
	if format == "json" {
		text, err := json.MarshalIndent(v, "", "  ")
		if err != nil {
			return err
		}
		_, err = fmt.Fprintf(w, "%s\n", text)
		return err
	}
	if v.ClusterID != "" {
		fmt.Fprintf(w, "cluster  %s\n", strings.TrimSpace(v.Name+" "+v.ClusterID))
	}
	if v.Stream != nil {
		printStream(w, v)
	} else if v.ClusterID != "" {
		fmt.Fprintf(w, "term     %d, committed %d, %d voters%s\n", v.Term, v.Committed, v.Voters, condition(v))
	}
	if v.Etcd != nil && (v.Etcd.Reachable || !v.Alone()) {
		answers := "responds"
		if !v.Etcd.Reachable {
			answers = "does not respond: " + v.Etcd.Error
		}
		fmt.Fprintf(w, "etcd     %s %s\n", strings.Join(v.Etcd.Endpoints, ","), answers)
	}
	printLastBackup(w, v)
	printSkews(w, v)
	fmt.Fprintln(w)
	if err := viewGrid(v).printTable(w); err != nil {
		return err
	}
	for _, n := range v.Nodes {
		if n.HoldRelease != "" {
			fmt.Fprintln(w, upgradehold.Release(n.HoldRelease).Explain(cmp.Or(n.Name, n.Native, n.ID)))
		}
		for _, warning := range n.Warnings {
			if _, err := fmt.Fprintf(w, "%s: %s\n", cmp.Or(n.Name, n.Native, n.ID), warning); err != nil {
				return err
			}
		}
	}
	printClockWarnings(w, v)
	for _, line := range v.DelayLines() {
		fmt.Fprintln(w, line)
	}
	if len(v.Feeds) == 0 {
		return nil
	}
	fmt.Fprintln(w)
	return printFeeds(w, v.Feeds)
}

// condition returns why the cluster accepts no writes, or "".
func condition(v *clusterview.View) string {
	switch err := v.Fault(); {
	case err != nil:
		return "; " + err.Error()
	case !v.Formed:
		return "; it accepts writes once more voters have joined"
	}
	return ""
}

// viewGrid returns a row for each node.
func viewGrid(v *clusterview.View) *grid {
	if v.Stream != nil {
		return streamGrid(v)
	}
	g := &grid{columns: []string{"NAME", "ROLE", "VOTE", "STATE", "APPLIED", "LAG", "NATIVE", "HTTP", "REPLICATION", "ZONE", "ID"}}
	orNone := func(text string) cell { return cell{text: text, none: text == ""} }
	for _, n := range v.Nodes {
		applied, lag := cell{none: true}, cell{none: true}
		if n.Heard {
			applied, lag = intCell(int64(n.Applied)), intCell(int64(n.Lag))
		}
		g.rows = append(g.rows, []cell{orNone(n.Name), orNone(n.Role), orNone(n.Vote), orNone(n.State), applied, lag,
			orNone(n.Native), orNone(n.HTTP), orNone(n.Replication), orNone(n.Zone), orNone(n.ID)})
	}
	return g
}

func memberCommand(s Streams) *cobra.Command {
	var w where
	list := command.New(memberListText, 0, func(f *pflag.FlagSet) command.Run {
		w.flags(f)
		return func(ctx context.Context, _ []string) error {
			v, err := w.asker(s)
			if err != nil {
				return err
			}
			return listMembers(ctx, v, s)
		}
	})
	remove := command.New(memberRemoveText, 1, func(f *pflag.FlagSet) command.Run {
		w.flags(f)
		return func(ctx context.Context, args []string) error {
			if len(args) == 0 {
				return usageError("specify the node by its id; kamaitachi member list shows the ids")
			}
			v, err := w.asker(s)
			if err != nil {
				return err
			}
			return removeMember(ctx, v, args[0], s)
		}
	})
	return command.Group(memberText, list, remove, forgetCommand(s))
}

// listMembers prints the members of the cluster, including those that do not answer.
func listMembers(ctx context.Context, v *clusterview.Asker, s Streams) error {
	found, err := v.View(ctx)
	if err != nil {
		return err
	}
	if err := found.Mixed(); err != nil {
		return err
	}
	if found.ClusterID == "" {
		return clusterview.ErrNoMaster
	}
	if found.Stream != nil {
		return streamGrid(found).printTable(s.Out)
	}
	g := &grid{columns: []string{"ID", "NAME", "ROLE", "VOTE", "REPLICATION"}}
	for _, n := range found.Nodes {
		if n.Vote != "none" {
			g.rows = append(g.rows, []cell{textCell(n.ID), {text: n.Name, none: n.Name == ""}, {text: n.Role, none: n.Role == ""},
				textCell(n.Vote), textCell(n.Replication)})
		}
	}
	return g.printTable(s.Out)
}

// removeTimeout bounds the removal, of which a majority must learn.
const removeTimeout = 15 * time.Second

// removeMember makes the master remove a node.
func removeMember(ctx context.Context, v *clusterview.Asker, id string, s Streams) error {
	found, err := v.View(ctx)
	if err != nil {
		return err
	}
	if err := found.Fault(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, removeTimeout)
	defer cancel()
	c, err := client.Connect(ctx, v.Options(found.Node(found.Master).Native, "kamaitachi member"))
	if err != nil {
		return err
	}
	defer c.Close()
	if err := c.RemoveMember(ctx, id); err != nil {
		return err
	}
	_, err = fmt.Fprintf(s.Out, "%s is no longer a member and serves no queries. Its id is not reused: if restarted, with or without "+
		"its data, it joins under a new one.\n", id)
	return err
}
