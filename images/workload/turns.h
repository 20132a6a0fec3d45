// SPDX-License-Identifier: GPL-2.0-or-later
/* `o2work turns` is a model-based test in which all nodes change a few shared files in lockstep. Every
 * node derives the operations of each step from the same seed, and so knows the expected content of every
 * file. After each step, the node compares its model with the file system.
 *
 * No case uses this command. It is kept unchanged for users' scripts, which depend on its protocol and on the
 * operations of each seed. New checks belong in the fuzzer (runner/src/fuzz/). */
#pragma once

#include <stddef.h>
#include <stdint.h>

#define TURNS_NAME_COUNT 5 /* file names in the directory */
#define TURNS_MAX_FILES 12 /* maximum number of files, including unlinked ones that are still open */
#define TURNS_MAX_XATTRS 8 /* maximum number of xattrs per file */
#define TURNS_MAX_NODES 16
#define TURNS_STALE_HANDLES 8 /* file handles of deleted files that are kept, to check for ESTALE */
/* An unlinked file stays open on all nodes for this many steps. Then the nodes close it, one node per
 * step. */
#define TURNS_UNLINKED_OPEN_STEPS 12

enum file_op_kind {
  OP_CREATE,
  OP_UNLINK,
  OP_LINK,
  OP_RENAME,
  OP_REFLINK,     /* OCFS2_IOC_REFLINK, which creates a new file */
  OP_CLONE,       /* FICLONE of a whole file into an existing one */
  OP_CLONE_RANGE, /* FICLONERANGE of whole clusters */
  OP_WRITE,
  OP_WRITE_DIRECT,
  OP_WRITE_MAPPED,
  OP_TRUNCATE,
  OP_PUNCH_HOLE,
  OP_FALLOCATE,           /* fallocate(), which may extend the file */
  OP_FALLOCATE_KEEP_SIZE, /* fallocate() with FALLOC_FL_KEEP_SIZE */
  OP_DEFRAGMENT,          /* OCFS2_IOC_MOVE_EXT */
  OP_SET_XATTR,
  OP_KIND_COUNT
};

/* The operation of one node in one step. */
struct file_op {
  int node; /* counted from 1 */
  enum file_op_kind kind;
  int64_t step;
  int file;     /* index of the target file, or of the file that gets the new name */
  int source;   /* index of the source file of a clone or reflink; for OP_SET_XATTR, of the xattr */
  int name;     /* index of the name that is created, removed or replaced */
  int old_name; /* index of the existing name for OP_LINK, OP_RENAME and OP_REFLINK */
  int64_t offset;
  int64_t length;        /* for OP_SET_XATTR, -1 removes the xattr */
  int64_t source_offset; /* offset in the source file */
};

/* The expected state of one file. */
struct model_file {
  unsigned char* data; /* max_file_size bytes, all zero past `size`; NULL if this slot is free */
  int64_t size;
  int links;
  int64_t unlink_step; /* the step that removed the last link */
  struct {
    int64_t step; /* the step that set the xattr; 0 if it is not set */
    int64_t length;
  } xattrs[TURNS_MAX_XATTRS];
  /* This node's descriptors, mapping and file handle for the file. */
  int fd;
  int direct_fd;
  unsigned char* map;
  struct saved_file_handle* handle;
};

/* The settings of the run and the model of the directory. */
struct lockstep_state {
  uint64_t seed;
  int node;
  int node_count;
  int64_t cluster_size;
  int64_t max_file_size;
  int dir_fd;
  const char* path;
  int64_t clones_succeeded;
  int64_t clones_rejected;
  int name[TURNS_NAME_COUNT]; /* index of the file that each name refers to, or -1 */
  struct model_file file[TURNS_MAX_FILES];
  struct saved_file_handle* stale_handles[TURNS_STALE_HANDLES];
};

/* Returns a pseudo-random number below `end` and increments *salt. The result depends only on the seed,
 * the step and *salt, so all nodes get the same numbers. */
int64_t lockstep_random_below(const struct lockstep_state* state, int64_t step, uint64_t* salt, int64_t end);

/* Fills `ops` with the operations of a step, one for each node that acts. Returns their number. */
int lockstep_plan_step(const struct lockstep_state* state, int64_t step, struct file_op ops[TURNS_MAX_NODES]);

/* Returns the file name that has this index in the fixed list of names in the test directory. */
const char* file_name_of_index(int number);

/* Writes the xattr name with this index to `name`, which must hold 220 bytes. */
void xattr_name_of_index(int number, char* name);

/* Generates the data that `node` writes at `offset` in `step`. The data consists of 16-byte lines that
 * show the step, the node and the offset. */
void fill_write_pattern(unsigned char* data, int64_t offset, int64_t length, int64_t step, int node);

/* Applies a successful operation to the model. */
void apply_file_op_to_model(struct lockstep_state* state, const struct file_op* op);

/* Runs an operation on the file system. Returns 0 or the errno. */
int execute_file_op(const struct lockstep_state* state, const struct file_op* op);
/* Describes an operation, for example as "node 2 writes file 3, 300 bytes at 4096 (from 0 at 0)". The
 * parentheses give the source file and source offset. */
void describe_file_op(const struct file_op* op, char* text, size_t size);

/* Opens new files, closes expired unlinked files, and compares the file system with the model. Compares
 * everything if `all` is set, otherwise a random sample that depends on the node and the step. Prints a
 * line for each mismatch and returns their number. */
int verify_files_against_model(struct lockstep_state* state, int64_t step, int all);
